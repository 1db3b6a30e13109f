module(net DEPENDS base nats plan Boost::headers PkgConfig::httplib PkgConfig::nats OpenSSL::SSL
       NO_UNITY certificate_authority.cc download.cc http_client.cc)
