#include "workloads/config/parts.h"

#include <algorithm>

#include "broker/base/json.h"
#include "workloads/config/config_fields.h"

namespace ordeal::workload {

Result<std::vector<Part>> read_parts(const LogConfig& config, const std::string& where,
                                     const std::vector<std::string>& sections) {
  const auto section = config.sections.find("parts");
  const nlohmann::json list =
      section == config.sections.end() ? nlohmann::json() : parse_json(section->second);
  if (!list.is_array() || list.empty())
    return fail(Errc::invalid_argument, where + ": parts must be a non-empty list of workloads");
  std::vector<Part> parts;
  for (std::size_t i = 0; i < list.size(); ++i) {
    const std::string at = fmt::format("{}: parts[{}]", where, i);
    nlohmann::json own = list[i];
    if (!own.is_object() || !own.contains("workload") || !own["workload"].is_string() || own.contains("parts"))
      return fail(Errc::invalid_argument, at + ": must be an object that names its workload and has no parts");
    Part part{own["workload"].get<std::string>(), config};
    own.erase("workload");
    part.config.sections.clear();
    ORDEAL_TRY(fields::read(part.config, own.dump(), config_fields(sections), at));
    ORDEAL_TRY(check_config(part.config, at));
    for (const TopicSpec& topic : part.config.topics) {
      if (std::ranges::find(config.topics, topic.name, &TopicSpec::name) == config.topics.end())
        return fail(Errc::invalid_argument,
                    fmt::format("{}: '{}' is not among the top-level topics", at, topic.name));
    }
    parts.push_back(std::move(part));
  }
  return parts;
}

}  // namespace ordeal::workload
