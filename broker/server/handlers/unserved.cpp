// A pattern describes a message with one character per field:
//   1 2 4 8 u     numbers of that many bytes, and UUIDs: skipped in requests, zero in responses
//   s b a         a string, bytes, an empty array; n N x: a null string, array or structure
//   [..] (..)     an array of structures, an array of plain values
// Only in responses:
//   t e m o -     throttle time, error code, error message, "authorized operations omitted", -1 in eight bytes
//   '..'          a string with this content
//   $0            a copy of the request's first field; within an array, that of the corresponding request element
//   [0:..]        one element per element of the request's first field; [01:..] of the second field of each of those
// Request bytes after the last field of the pattern are ignored.
#include "broker/server/handlers/unserved.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>
#include <vector>

#include "broker/base/check.h"
#include "broker/wire/codec.h"

namespace ordeal::server {
namespace {

using wire::ErrorCode;
using wire::versions;

constexpr std::size_t kFieldsMax = 100'000;  // per request; a parsed field is larger than its encoding

constexpr std::array kUnserved = {
    UnservedApi{38, "CreateDelegationToken", versions(1, 2), 2, "", "e'User''ANONYMOUS'---sbt",
                ErrorCode::delegation_token_request_not_allowed},
    UnservedApi{38, "CreateDelegationToken", versions(3, 3), 2, "", "e'User''ANONYMOUS''User''ANONYMOUS'---sbt",
                ErrorCode::delegation_token_request_not_allowed},
    UnservedApi{39, "RenewDelegationToken", versions(1, 2), 2, "", "e-t",
                ErrorCode::delegation_token_request_not_allowed},
    UnservedApi{40, "ExpireDelegationToken", versions(1, 2), 2, "", "e-t",
                ErrorCode::delegation_token_request_not_allowed},
    UnservedApi{41, "DescribeDelegationToken", versions(1, 3), 2, "", "eat",
                ErrorCode::delegation_token_request_not_allowed},
    UnservedApi{71, "GetTelemetrySubscriptions", versions(0, 0), 0, "", "teu4a441a"},
    UnservedApi{72, "PushTelemetry", versions(0, 0), 0, "", "te"},
    UnservedApi{83, "InitializeShareGroupState", versions(0, 0), 0, "s[u[448]]", "[1:$0[1:$0em]]"},
    UnservedApi{86, "DeleteShareGroupState", versions(0, 0), 0, "s[u[4]]", "[1:$0[1:$0em]]"},
    UnservedApi{87, "ReadShareGroupStateSummary", versions(0, 0), 0, "s[u[44]]", "[1:$0[1:$0em448]]"},
    UnservedApi{87, "ReadShareGroupStateSummary", versions(1, 1), 0, "s[u[44]]", "[1:$0[1:$0em4484]]"},
    UnservedApi{93, "StreamsGroupTopologyDescriptionUpdate", versions(0, 0), 0, "", "tem"},
    UnservedApi{94, "UnregisterController", versions(0, 0), 0, "", "tem"},
};

// A field of a request, or an element of an array.
struct ParsedField {
  ByteView bytes;
  std::vector<ParsedField> parts;  // fields of a structure, elements of an array
};

// Returns the text between the bracket at `begin` and its closing bracket.
std::string_view inside(std::string_view pattern, std::size_t begin) {
  int depth = 0;
  for (std::size_t at = begin; at < pattern.size(); ++at) {
    if (pattern[at] == '[' || pattern[at] == '(') ++depth;
    if (pattern[at] == ']' || pattern[at] == ')') --depth;
    if (depth == 0) return pattern.substr(begin + 1, at - begin - 1);
  }
  ORDEAL_CHECK(false, "pattern {} does not close", pattern);
  return {};
}

std::size_t width(char letter) {
  if (letter == 'u') return 16;
  return letter == 't' || letter == 'o' ? 4 : static_cast<std::size_t>(letter - '0');
}

class Listener {
 public:
  Listener(ByteView bytes, bool flexible)
      : bytes_(bytes), reader_(bytes), style_(flexible ? wire::Style::compact : wire::Style::old) {}

  ParsedField structure(std::string_view pattern, bool tags) {
    ParsedField parsed;
    for (std::size_t at = 0; at < pattern.size() && reader_.ok(); ++at) {
      if (++fields_ > kFieldsMax) reader_.fail(fmt::format("more than {} fields", kFieldsMax));
      const std::size_t begin = reader_.position();
      ParsedField& field = parsed.parts.emplace_back();
      const char letter = pattern[at];
      if (letter == 's') {
        (void)reader_.string(style_);
      } else if (letter == 'b') {
        (void)reader_.bytes(style_);
      } else if (letter == '[' || letter == '(') {
        const std::string_view element = inside(pattern, at);
        const std::size_t count = reader_.array_count(style_).value_or(0);
        for (std::size_t i = 0; i < count && reader_.ok(); ++i) {
          field.parts.push_back(structure(element, letter == '['));
        }
        at += element.size() + 1;
      } else {
        reader_.take(width(letter));
      }
      if (reader_.ok()) field.bytes = bytes_.subspan(begin, reader_.position() - begin);
    }
    if (tags) skip_tags();
    return parsed;
  }
  void skip_tags() {
    if (style_ == wire::Style::compact) reader_.skip_tags();
  }
  [[nodiscard]] std::size_t position() const { return reader_.position(); }
  [[nodiscard]] Status status(std::string_view api) const {
    if (reader_.ok()) return {};
    return fail(Errc::corrupt, fmt::format("{} request at byte {}: {}", api, reader_.failed_at(), reader_.failure()));
  }

 private:
  ByteView bytes_;
  wire::Reader reader_;
  wire::Style style_;
  std::size_t fields_ = 0;
};

// The elements that a path leads to, such as "01".
std::vector<const ParsedField*> elements_at(const ParsedField& from, std::string_view path) {
  std::vector<const ParsedField*> here{&from};
  for (const char step : path) {
    std::vector<const ParsedField*> next;
    for (const ParsedField* one : here) {
      for (const ParsedField& element : one->parts.at(static_cast<std::size_t>(step - '0')).parts)
        next.push_back(&element);
    }
    here = std::move(next);
  }
  return here;
}

class Refuser {
 public:
  Refuser(Bytes& out, bool flexible, ErrorCode code, std::string text)
      : writer_(out), style_(flexible ? wire::Style::compact : wire::Style::old), code_(code), text_(std::move(text)) {}

  void structure(std::string_view pattern, const ParsedField& parsed) {
    for (std::size_t at = 0; at < pattern.size(); ++at) at = field(pattern, at, parsed);
    if (style_ == wire::Style::compact) writer_.uvarint(0);
  }

 private:
  // Returns where the field ends in the pattern.
  std::size_t field(std::string_view pattern, std::size_t at, const ParsedField& parsed) {
    switch (pattern[at]) {
      case 'e':
        writer_.integer(static_cast<std::int16_t>(code_));
        return at;
      case 'm':
        writer_.string(text_, style_);
        return at;
      case 'o':
        writer_.integer(std::numeric_limits<std::int32_t>::min());
        return at;
      case '-':
        writer_.integer(std::int64_t{-1});
        return at;
      case 'x':
        writer_.integer(std::int8_t{-1});
        return at;
      case 's':
        writer_.string("", style_);
        return at;
      case 'n':
        writer_.null_string(style_);
        return at;
      case 'N':
        writer_.null_array(style_);
        return at;
      case 'a':
      case 'b':
        writer_.array_count(0, style_);
        return at;
      case '$':
        writer_.raw(parsed.parts.at(static_cast<std::size_t>(pattern[at + 1] - '0')).bytes);
        return at + 1;
      case '\'': {
        const std::size_t end = pattern.find('\'', at + 1);
        writer_.string(pattern.substr(at + 1, end - at - 1), style_);
        return end;
      }
      case '[': {
        const std::string_view content = inside(pattern, at);
        const std::size_t colon = content.find(':');
        const std::vector<const ParsedField*> elements = elements_at(parsed, content.substr(0, colon));
        writer_.array_count(elements.size(), style_);
        for (const ParsedField* element : elements) structure(content.substr(colon + 1), *element);
        return at + content.size() + 1;
      }
      default:
        for (std::size_t i = 0; i < width(pattern[at]); ++i) writer_.integer(std::int8_t{0});
        return at;
    }
  }

  wire::Writer writer_;
  wire::Style style_;
  ErrorCode code_;
  std::string text_;
};

std::string text_of(const UnservedApi& api) {
  if (api.code == ErrorCode::unsupported_version) return fmt::format("{} is not served by this broker", api.name);
  return "this broker does not support delegation tokens";
}

}  // namespace

std::span<const UnservedApi> unserved_apis() { return kUnserved; }

const UnservedApi* find_unserved(std::int16_t key, std::int16_t version) {
  const auto* const found = std::ranges::find_if(
      kUnserved, [&](const UnservedApi& api) { return api.key == key && api.versions.has(version); });
  return found == kUnserved.end() ? nullptr : found;
}

Result<wire::GatheredFrame> refuse_unserved(const UnservedApi& api, const Slice& frame) {
  Listener header(frame.view, false);  // the client id has its old encoding in all headers
  const ParsedField head = header.structure("224s", false);
  ORDEAL_TRY(header.status(api.name));
  const bool flexible = load_be<std::int16_t>(head.parts[1].bytes.data()) >= api.first_flexible;
  Listener body(frame.view.subspan(header.position()), flexible);
  body.skip_tags();
  const ParsedField parsed = body.structure(api.request, false);
  ORDEAL_TRY(body.status(api.name));

  wire::GatheredFrame response;
  response.own.resize(sizeof(std::int32_t));
  wire::Writer writer(response.own);
  writer.raw(head.parts[2].bytes);  // the correlation id
  if (flexible) writer.uvarint(0);
  Refuser(response.own, flexible, api.code, text_of(api)).structure(api.response, parsed);
  store_be<std::int32_t>(response.own.data(), static_cast<std::int32_t>(response.own.size() - sizeof(std::int32_t)));
  return response;
}

}  // namespace ordeal::server
