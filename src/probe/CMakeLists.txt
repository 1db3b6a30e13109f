module(probe DEPENDS base plan net PkgConfig::nats)
