// Reads a broker's settings from a server.properties file.
#pragma once

#include <fstream>
#include <sstream>

#include "broker/base/config.h"

namespace ordeal::real {

inline Result<std::string> read_text_file(const std::string& path) {
  const std::ifstream file(path);
  if (!file) return fail(Errc::not_found, path + ": cannot be read");
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

// `sets` are overrides of the form KEY=VALUE.
inline Result<BrokerConfig> read_config_file(const std::string& path, std::span<const std::string> sets) {
  const Result<std::string> text = read_text_file(path);
  if (!text) return fail(text.error());
  return parse_broker_config(*text, path, sets, read_text_file);
}

}  // namespace ordeal::real
