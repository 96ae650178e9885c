# Debian packages only; scripts/ordeal/packages.txt lists them for the launcher.
find_package(Threads REQUIRED)
set(Boost_USE_STATIC_LIBS ON)
find_package(Boost 1.81 REQUIRED COMPONENTS context)
find_package(CLI11 2.1 REQUIRED)
find_package(fmt REQUIRED)
find_package(doctest REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
find_package(Protobuf REQUIRED)
find_package(RocksDB REQUIRED)
find_package(ZLIB REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(yaml-cpp REQUIRED)
if(NOT TARGET yaml-cpp)  # its name before 0.8
  add_library(yaml-cpp ALIAS yaml-cpp::yaml-cpp)
endif()
find_package(PkgConfig REQUIRED)
pkg_check_modules(PC_lz4 REQUIRED IMPORTED_TARGET liblz4)
pkg_check_modules(PC_zstd REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(PC_snappy REQUIRED IMPORTED_TARGET snappy)
pkg_check_modules(PC_re2 REQUIRED re2)  # only its libraries: its -pthread does not go with the precompiled headers
pkg_check_modules(PC_fuse3 REQUIRED fuse3>=3.12)  # likewise
pkg_check_modules(PC_cjose REQUIRED cjose)  # likewise
pkg_check_modules(PC_rdkafka REQUIRED IMPORTED_TARGET rdkafka)

# RocksDB's package offers a shared and a static target under different names over the years.
if(TARGET RocksDB::rocksdb-shared)
  set(ORDEAL_ROCKSDB RocksDB::rocksdb-shared)
else()
  set(ORDEAL_ROCKSDB RocksDB::rocksdb)
endif()
