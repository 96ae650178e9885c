// Passes a table of options to CLI11.
#include "broker/base/command_line.h"

#include <CLI/CLI.hpp>

namespace ordeal::cli {

Option flag(std::string names, bool& into) {
  return {std::move(names), [&into](const std::string&) { return into = true, ""; }, Value::none};
}

Option text(std::string name, std::string& into) {
  return {std::move(name), [&into](const std::string& value) { return into = value, ""; }};
}

Option pairs(const std::string& name, std::vector<std::pair<std::string, std::string>>& into) {
  return {name, [name, &into](const std::string& value) -> std::string {
            const std::size_t equals = value.find('=');
            if (equals == std::string::npos) return name + " needs KEY=VALUE, got \"" + value + "\"";
            into.emplace_back(value.substr(0, equals), value.substr(equals + 1));
            return "";
          }};
}

Result<std::vector<std::string>> parse(int argc, const char* const* argv, const std::vector<Option>& options,
                                       int most) try {
  CLI::App app;
  app.allow_extras()->set_help_flag();
  for (const Option& option : options) {
    CLI::Option* const added = app.add_option(option.names, [&option](const CLI::results_t& values) {
      const std::string value = values.empty() ? "" : values.front();  // CLI11 2.4 adds a marker after "{}"
      if (value.starts_with("--")) throw CLI::ValidationError(option.names + " needs a value");
      if (const std::string wrong = option.take(value); !wrong.empty()) throw CLI::ValidationError(wrong);
      return true;
    });
    added->trigger_on_parse()->take_all()->expected(option.value == Value::needed ? 1 : 0,
                                                    option.value == Value::none ? 0 : 1);
    if (option.value == Value::none) added->disable_flag_override();
  }
  std::vector<std::string> last_first;
  for (int i = argc - 1; i > 0; --i) {
    const std::string argument = argv[i];
    // The value is empty; it is not the next argument.
    if (argument.starts_with("--") && argument.find('=') == argument.size() - 1) last_first.emplace_back();
    last_first.push_back(argument);
  }
  app.parse(last_first);
  std::vector<std::string> arguments = app.remaining();
  for (const std::string& argument : arguments)
    if (argument.starts_with("--") || most-- == 0)
      return fail(Errc::invalid_argument,
                  (argument.starts_with('-') ? "unknown option " : "unexpected argument: ") + argument);
  return arguments;
} catch (const CLI::ParseError& error) {
  const std::string message = error.what();
  const bool lacking = error.get_name() == "ArgumentMismatch" && message.ends_with("missing");
  return fail(Errc::invalid_argument, lacking ? message.substr(0, message.find(':')) + " needs a value" : message);
}

}  // namespace ordeal::cli
