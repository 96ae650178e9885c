# CLI11 takes long to compile.
set_source_files_properties(${CMAKE_CURRENT_SOURCE_DIR}/command_line.cpp PROPERTIES ORDEAL_APART ON)
ordeal_library(ordeal_base fmt::fmt nlohmann_json::nlohmann_json CLI11::CLI11)
