ordeal_library(ordeal_formats ordeal_base ZLIB::ZLIB)
ordeal_fuzzer(ordeal_formats_fuzz formats_fuzz.cpp ordeal_formats)
