#include "checker/command/history_files.h"

#include <fmt/format.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <nlohmann/json.hpp>
#include <sstream>
#include <utility>

#include "broker/base/json.h"
#include "checker/formats/history.h"
#include "checker/formats/input.h"
#include "workloads/history/export.h"
#include "workloads/history/reader.h"

namespace ordeal::command {
namespace {

// Such a file is mapped into memory instead of being copied. An empty .ohist file is a corrupt one.
bool is_plain_binary_file(const std::string& path) {
  std::error_code missing;
  if (!std::filesystem::is_regular_file(path, missing)) return false;
  std::ifstream in(path, std::ios::binary);
  std::string head(8, '\0');
  in.read(head.data(), static_cast<std::streamsize>(head.size()));
  return formats::is_binary_history(head) || (path.ends_with(".ohist") && in.gcount() == 0);
}

Result<history::FileView> binary_view(const std::string& name, std::string bytes) {
  // A string on the heap is aligned for records, and so is the small buffer inside a string.
  const auto owned = std::make_shared<std::string>(std::move(bytes));
  auto view = history::read_bytes(name, {reinterpret_cast<const std::uint8_t*>(owned->data()), owned->size()});
  if (view) view->storage = owned;
  return view;
}

// A trial's history has one object per line, whose time is "t" and whose process is "p".
bool is_json_of_operations(std::string_view text) {
  text.remove_prefix(text.find_first_of("[{"));
  if (text.starts_with('[')) return true;
  const nlohmann::json first = try_json(text.substr(0, text.find('\n')));
  const auto has = [&](const char* field) {
    return first.is_object() ? first.contains(field)
                             : text.substr(0, text.find('}')).contains(fmt::format("\"{}\"", field));
  };
  return !has("t") && (has("process") || (has("type") && !has("p") && !has("topic")));
}

Result<history::History> import_text(const std::string& name, std::string text,
                                     const std::function<Error(std::string_view)>& operations) {
  const auto format = formats::format_by_content(text);
  if (format && (*format != formats::Format::jsonl || is_json_of_operations(text))) return fail(operations(text));
  if (!format && name.ends_with(".ohist")) return fail(Errc::corrupt, name + " at byte 0: not a history file");
  std::istringstream in(std::move(text));
  return history::import_jsonl(in, name);
}

}  // namespace

Result<history::History> load_history_files(const std::vector<std::string>& paths,
                                            const std::function<Error(std::string_view)>& operations) {
  std::vector<history::FileView> files;
  for (const std::string& path : paths) {
    Result<history::FileView> view;
    if (is_plain_binary_file(path)) {
      view = history::read_file(path);
    } else {
      auto bytes = formats::read_input(path);
      if (!bytes) return fail(bytes.error());
      const std::string name = formats::input_name(path);
      if (formats::is_binary_history(*bytes))
        view = binary_view(name, std::move(*bytes));
      else if (paths.size() == 1)
        return import_text(name, std::move(*bytes), operations);
      else
        return fail(Errc::corrupt, name + " at byte 0: not a history file; JSON lines are read one file at a time");
    }
    if (!view) return fail(view.error());
    files.push_back(std::move(*view));
  }
  return history::join(std::move(files));
}

}  // namespace ordeal::command
