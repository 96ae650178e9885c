# The Python package and this library read the same schemas of Kafka's messages; this embeds them.
set(schemas ${CMAKE_SOURCE_DIR}/scripts/ordeal/kafka/messages.txt)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${schemas})
file(READ ${schemas} text)
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/generated/faults/requests/messages.inc CONTENT "R\"schemas(@text@)schemas\"\n" @ONLY)

ordeal_library(ordeal_requests ordeal_wire ordeal_base nlohmann_json::nlohmann_json)
