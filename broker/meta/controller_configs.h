// Helpers for changing settings, shared by the parts of the controller.
#pragma once

#include <expected>
#include <map>
#include <optional>
#include <string>

#include "broker/meta/control.pb.h"
#include "broker/meta/error_code.h"
#include "broker/meta/image.h"

namespace ordeal::meta {

struct Refusal {
  std::int32_t code = error_code::kNone;
  std::string why;
};

// Values are normalized. A missing value resets the setting to its default.
using Changes = std::map<std::string, std::optional<std::string>>;
using Changed = std::expected<Changes, Refusal>;

Changed first_settings(const CreateTopicsRequest::Topic& topic);
void record_changes(const Uuid& topic, const Changes& changes, MetadataBatch& records);

}  // namespace ordeal::meta
