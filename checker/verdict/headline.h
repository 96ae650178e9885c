// Builds the headline of a passing verdict. Each claim names its subject and is made only if its properties held.
#pragma once

#include <string>

#include "checker/verdict/judge.h"

namespace ordeal::checker {

std::string pass_headline(const Judged& of, const Verdict& verdict);

// Describes the occurrences of a property that the client library caused, with the library's name and version.
std::string client_anomaly(const Judged& of, Prop prop);

// Empty if no write was acknowledged. Shares are rounded down.
std::string protection_text(const Protection& protection);

}  // namespace ordeal::checker
