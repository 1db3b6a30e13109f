module(net DEPENDS base nats plan Boost::headers OpenSSL::SSL
       NO_UNITY certificate_authority.cc download.cc http_client.cc)
target_link_libraries(net PRIVATE httplib libnats)
