ordeal_library(ordeal_wire ordeal_base ZLIB::ZLIB PkgConfig::PC_lz4 PkgConfig::PC_zstd PkgConfig::PC_snappy)
ordeal_fuzzer(ordeal_wire_fuzz wire_fuzz.cpp ordeal_wire)
