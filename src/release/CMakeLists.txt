module(release DEPENDS base findings plan net platform cluster ZLIB::ZLIB)
