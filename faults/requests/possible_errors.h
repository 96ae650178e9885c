// The errors that Apache Kafka 4.4 can return for each API, and whether it may have applied the request.
// Errors have Kafka's names. docs/reference/injected-errors.md is generated from error_catalog().
#pragma once

#include <string>

#include "faults/requests/values.h"

namespace ordeal::requests {

// Throws a Failure unless the error can be injected. Returns a warning if only earlier brokers return it.
std::string check_error(const std::string& api, const std::string& error, bool applied);
// Whether this request can get an error of its API.
bool is_possible(const std::string& error, const Request& request);
// Returns the code of the error, or of the older one that a broker sends to the request's version.
std::int16_t code_for(const std::string& error, const Request& request);
// Whether the error concerns a whole request, although the other errors of its API concern partitions.
bool is_of_session(const std::string& api, const std::string& error);
// Whether an error of OffsetFetch concerns partitions, and not the group.
bool is_of_fetched_offsets(const std::string& error);
// Whether the broker reports with this error that the effect of the request exists.
bool reports_effect(const std::string& api, const std::string& error);

nlohmann::json error_catalog();

}  // namespace ordeal::requests
