#include "checker/command/history_files.h"

#include <filesystem>
#include <fstream>
#include <memory>
#include <sstream>
#include <utility>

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

Result<history::History> import_text(const std::string& name, std::string text) {
  const auto format = formats::format_by_content(text);
  const std::string_view first_event = std::string_view(text).substr(0, text.find('}'));
  const bool names_process = first_event.contains("\"process\"") && !first_event.contains("\"t\"");
  if (format && (*format != formats::Format::jsonl || names_process))
    return fail(Errc::refused, name + " is a history of operations and needs --model, for example --model register");
  if (!format && name.ends_with(".ohist")) return fail(Errc::corrupt, name + " at byte 0: not a history file");
  std::istringstream in(std::move(text));
  return history::import_jsonl(in, name);
}

}  // namespace

Result<history::History> load_history_files(const std::vector<std::string>& paths) {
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
        return import_text(name, std::move(*bytes));
      else
        return fail(Errc::corrupt, name + " at byte 0: not a history file; JSON lines are read one file at a time");
    }
    if (!view) return fail(view.error());
    files.push_back(std::move(*view));
  }
  return history::join(std::move(files));
}

}  // namespace ordeal::command
