#include "faults/requests/values.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/check.h"
#include "broker/wire/codec.h"
#include "broker/wire/error_codes.h"

namespace ordeal::requests {
namespace {

constexpr std::size_t kSizeBytes = 4;
constexpr std::size_t kElementsMax = 1'000'000;  // of all arrays of a message; each takes far more memory than bytes

bool is_binary(const Field& field) { return field.type == "bytes" || field.type == "records"; }

Values empty_value(const Field& field) {
  if (field.is_array) return Values::array();
  if (is_binary(field)) return Values::binary({});
  if (field.type == "struct") return Values::object();
  if (field.type == "string") return "";
  if (field.type == "uuid") return Uuid{}.to_string();
  return field.type == "bool" ? Values(false) : Values(0);
}

Values default_value(const Field& field) {
  if (field.default_text == "null") return nullptr;
  if (field.default_text.empty()) return empty_value(field);
  if (field.type == "bool") return field.default_text == "true";
  return std::stoll(std::string(field.default_text));
}

class ValueReader {
 public:
  ValueReader(wire::Reader& in, const Request& of) : in_(in), of_(of) {}

  Values structure(const Fields& fields) {
    Values found = Values::object();
    for (const Field& field : fields) {
      if (!field.versions.has(of_.version)) continue;
      found[std::string(field.name)] = field.tagged.has(of_.version) ? default_value(field) : value(field);
    }
    for (std::uint32_t left = style() == wire::Style::compact ? in_.uvarint() : 0; left > 0 && in_.ok(); --left) {
      const std::uint32_t tag = in_.uvarint();
      const std::size_t size = in_.uvarint();
      const std::size_t end = in_.position() + size;
      const auto field =
          std::ranges::find_if(fields, [&](const Field& one) { return one.tagged.has(of_.version) && one.tag == tag; });
      if (field == fields.end()) in_.take(size);
      if (field != fields.end()) found[std::string(field->name)] = value(*field);
      if (in_.position() != end) in_.fail(fmt::format("tag {} has the wrong size", tag));
    }
    return found;
  }

 private:
  [[nodiscard]] wire::Style style() const {
    return of_.api->flexible.has(of_.version) ? wire::Style::compact : wire::Style::old;
  }

  Values value(const Field& field) {
    const bool is_nullable = field.nullable.has(of_.version);
    if (!field.is_array && field.type == "struct" && is_nullable && in_.integer<std::int8_t>() < 0) return nullptr;
    Values found = field.is_array ? array(field) : element(field);
    if (found.is_null() && !is_nullable) in_.fail(fmt::format("{} is null", field.name));
    return found;
  }

  Values array(const Field& field) {
    const std::optional<std::size_t> count = in_.array_count(style());
    if (!count) return nullptr;
    Values found = Values::array();
    while (found.size() < *count && in_.ok()) {
      found.push_back(element(field));
      if (found.back().is_null()) in_.fail(fmt::format("an element of {} is null", field.name));
      if (++elements_ > kElementsMax) in_.fail("the message has too many elements");
    }
    return found;
  }

  Values element(const Field& field) {
    if (field.type == "struct") return structure(field.fields);
    if (field.type == "string") {
      const std::optional<std::string_view> text = in_.string(style());
      return text ? Values(std::string(*text)) : Values();
    }
    if (is_binary(field)) {
      const std::optional<Slice> bytes = in_.bytes(style());
      return bytes ? Values::binary(Bytes(bytes->view.begin(), bytes->view.end())) : Values();
    }
    if (field.type == "uuid") return in_.uuid().to_string();
    if (field.type == "bool") return in_.boolean();
    if (field.type == "float64") return in_.float64();
    if (field.type == "int8") return in_.integer<std::int8_t>();
    if (field.type == "int16") return in_.integer<std::int16_t>();
    if (field.type == "uint16") return in_.integer<std::uint16_t>();
    if (field.type == "int32") return in_.integer<std::int32_t>();
    ORDEAL_CHECK(field.type == "int64", "{} has an unknown type", field.name);
    return in_.integer<std::int64_t>();
  }

  wire::Reader& in_;
  const Request& of_;
  std::size_t elements_ = 0;
};

class ValueWriter {
 public:
  ValueWriter(Bytes& out, const Request& of)
      : out_(out), of_(of), style_(of.api->flexible.has(of.version) ? wire::Style::compact : wire::Style::old) {}

  void structure(const Fields& fields, const Values& values) {
    std::map<std::uint32_t, Bytes> tags;
    for (const Field& field : fields) {
      if (!field.versions.has(of_.version)) continue;
      const auto given = values.find(std::string(field.name));
      const Values otherwise = default_value(field);
      const Values& one = given == values.end() ? otherwise : *given;
      if (!field.tagged.has(of_.version)) {
        value(field, one);
      } else if (one != otherwise) {
        ValueWriter(tags[field.tag], of_).value(field, one);
      }
    }
    if (style_ == wire::Style::compact) out_.uvarint(static_cast<std::uint32_t>(tags.size()));
    for (const auto& [tag, content] : tags) {
      out_.uvarint(tag);
      out_.uvarint(static_cast<std::uint32_t>(content.size()));
      out_.raw(content);
    }
  }

 private:
  void value(const Field& field, const Values& one) {
    const bool is_nullable = field.nullable.has(of_.version);
    if (one.is_null() && !is_nullable) return value(field, empty_value(field));
    if (field.is_array) {
      if (one.is_null()) return out_.null_array(style_);
      out_.array_count(one.size(), style_);
      for (const Values& inner : one) element(field, inner);
      return;
    }
    if (field.type == "struct" && is_nullable) out_.integer<std::int8_t>(one.is_null() ? -1 : 1);
    if (!one.is_null()) return element(field, one);
    if (field.type == "string") out_.null_string(style_);
    if (is_binary(field)) out_.null_bytes(style_);
  }

  void element(const Field& field, const Values& one) {
    if (field.type == "struct") return structure(field.fields, one);
    if (field.type == "string") return out_.string(one.get_ref<const std::string&>(), style_);
    if (is_binary(field)) return out_.bytes(one.get_binary(), style_);
    if (field.type == "bool") return out_.boolean(one.get<bool>());
    if (field.type == "float64") return out_.float64(one.get<double>());
    if (field.type == "int8") return out_.integer(one.get<std::int8_t>());
    if (field.type == "int16" || field.type == "uint16") return out_.integer(one.get<std::int16_t>());
    if (field.type == "int32") return out_.integer(one.get<std::int32_t>());
    if (field.type == "int64") return out_.integer(one.get<std::int64_t>());
    Uuid id;
    const bool is_id = Uuid::parse(one.get_ref<const std::string&>(), id);
    ORDEAL_CHECK(is_id, "{} is not an id", field.name);
    out_.uuid(id);
  }

  wire::Writer out_;
  const Request& of_;
  wire::Style style_;
};

bool response_header_has_tags(const Request& request) {
  return request.api->flexible.has(request.version) && request.api->name != "ApiVersions";
}

Bytes with_body(Bytes frame, const Request& of, const Fields& fields, const Values& body) {
  ValueWriter(frame, of).structure(fields, body);
  store_be(frame.data(), static_cast<std::int32_t>(frame.size() - kSizeBytes));
  return frame;
}

std::string text_of(ByteView bytes) {
  constexpr std::string_view kPrefix = "hex:";
  constexpr std::string_view kDigits = "0123456789abcdef";
  const bool is_plain = std::ranges::all_of(bytes, [](std::uint8_t byte) { return byte >= ' ' && byte <= '~'; });
  if (is_plain && !as_text(bytes).starts_with(kPrefix)) return std::string(as_text(bytes));
  std::string text(kPrefix);
  text.resize(kPrefix.size() + 2 * bytes.size());
  for (std::size_t next = kPrefix.size(); const std::uint8_t byte : bytes) {
    text[next++] = kDigits[byte >> 4U];
    text[next++] = kDigits[byte & 15U];
  }
  return text;
}

}  // namespace

Result<Request> Request::decode(ByteView frame) {
  wire::Reader in(frame);
  in.take(kSizeBytes);
  Request request;
  request.api = api_with_key(in.integer<std::int16_t>());
  request.version = in.integer<std::int16_t>();
  request.correlation = in.integer<std::int32_t>();
  request.client = in.string(wire::Style::old).value_or("");
  if (request.api == nullptr || !request.api->versions.has(request.version))
    return fail(Errc::unsupported, "the API or its version is unknown");
  if (request.api->flexible.has(request.version)) in.skip_tags();
  request.body = ValueReader(in, request).structure(request.api->request);
  if (!in.ok()) return fail(Errc::corrupt, in.failure());
  return request;
}

Bytes Request::encode() const {
  Bytes frame(kSizeBytes);
  wire::Writer out(frame);
  out.integer(api->key);
  out.integer(version);
  out.integer(correlation);
  out.string(client, wire::Style::old);
  if (api->flexible.has(version)) out.uvarint(0);
  return with_body(std::move(frame), *this, api->request, body);
}

Result<Values> Request::decode_response(ByteView frame) const {
  wire::Reader in(frame);
  in.take(kSizeBytes + sizeof correlation);
  if (response_header_has_tags(*this)) in.skip_tags();
  Values response = ValueReader(in, *this).structure(api->response);
  if (in.remaining() > 0) in.fail("bytes are left over");
  if (!in.ok()) return fail(Errc::corrupt, in.failure());
  return response;
}

Bytes Request::encode_response(const Values& response) const {
  Bytes frame(kSizeBytes);
  wire::Writer out(frame);
  out.integer(correlation);
  if (response_header_has_tags(*this)) out.uvarint(0);
  return with_body(std::move(frame), *this, api->response, response);
}

const Values& member(const Values& object, std::string_view name) {
  static const Values null;
  const auto found = object.find(name);
  return found == object.end() ? null : *found;
}

std::string first_error(const Values& response) {
  if (!response.is_structured()) return "";
  for (const char* name : {"ErrorCode", "PartitionErrorCode"}) {
    const Values& code = member(response, name);
    if (code.is_number() && code != 0) return std::string(wire::error_name(code.get<wire::ErrorCode>()));
  }
  for (const Values& inner : response) {
    if (std::string found = first_error(inner); !found.empty()) return found;
  }
  return "";
}

Values printable(Values values) {
  if (values.is_binary()) return text_of(values.get_binary());
  if (!values.is_structured()) return values;
  for (Values& inner : values) inner = printable(std::move(inner));
  return values;
}

}  // namespace ordeal::requests
