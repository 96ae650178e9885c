// Loads the YAML document of a plan or scenario within the limits of limits.h.
#pragma once

#include <yaml-cpp/yaml.h>

#include <map>
#include <string>
#include <string_view>

#include "broker/base/result.h"

namespace ordeal::plan {

struct YamlDocument {
  std::string text;  // the decoded file
  YAML::Node root;   // has no cycles and no merge keys
};

// Never throws. Errors start with `origin` and, where one is known, the line.
Result<YamlDocument> load_yaml(std::string_view bytes, const std::string& origin);

// Maps a key's path to its position: "cluster.config.log.dirs" to "plan.yaml:7:5".
using Places = std::map<std::string, std::string>;

// Lists the top-level keys, and all keys in the sections `workload`, `cluster` and `app`.
Places places_of(const YAML::Node& root, const std::string& origin);

// Returns the position of the key in `section` that another component's error message names, or else of the section.
// The result is empty if the file has no such section.
std::string place_of_error(const Places& places, const std::string& section, std::string_view message);

}  // namespace ordeal::plan
