# What the controller's messages are called is called the same in Kafka's protocol, and both are in sight here.
set_source_files_properties(${CMAKE_CURRENT_SOURCE_DIR}/control_words.cpp PROPERTIES ORDEAL_APART ON)
ordeal_library(ordeal_sim_messages ordeal_wire ordeal_meta)
