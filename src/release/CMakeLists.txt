module(release DEPENDS base plan net platform config checks ZLIB::ZLIB)
