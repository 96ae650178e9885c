#include "broker/real/subject_name.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>

#include "broker/base/config_text.h"

namespace ordeal::real {
namespace {

std::string escaped_attribute(std::string_view value) {
  const std::size_t first = value.find_first_not_of(" \r");
  const std::size_t last = value.find_last_not_of(" \r");
  std::string text;
  for (std::size_t at = 0; at < value.size(); ++at) {
    if (at < first || at > last || std::string_view(",=+<>#;\"\\").contains(value[at])) text += '\\';
    text += value[at] == '\0' ? "\\00" : value.substr(at, 1);
  }
  return text;
}

// Java knows only the keywords of RFC 2253. Any other attribute is its OID and its encoding in hexadecimal.
std::string java_attribute(const X509_NAME_ENTRY* entry) {
  static const std::map<int, std::string> keywords{
      {NID_commonName, "CN"},          {NID_countryName, "C"},      {NID_localityName, "L"},
      {NID_stateOrProvinceName, "ST"}, {NID_organizationName, "O"}, {NID_organizationalUnitName, "OU"},
      {NID_streetAddress, "STREET"},   {NID_domainComponent, "DC"}, {NID_userId, "UID"}};
  constexpr std::array kTextTypes{V_ASN1_PRINTABLESTRING, V_ASN1_T61STRING, V_ASN1_IA5STRING, V_ASN1_BMPSTRING,
                                  V_ASN1_UTF8STRING};
  const ASN1_OBJECT* type = X509_NAME_ENTRY_get_object(entry);
  const ASN1_STRING* value = X509_NAME_ENTRY_get_data(entry);
  const auto keyword = keywords.find(OBJ_obj2nid(type));
  if (keyword != keywords.end() && std::ranges::count(kTextTypes, value->type) > 0)
    return keyword->second + "=" + escaped_attribute(std::string(value->data, value->data + value->length));
  std::string oid(static_cast<std::size_t>(std::max(OBJ_obj2txt(nullptr, 0, type, 1), 0)), '\0');
  OBJ_obj2txt(oid.data(), static_cast<int>(oid.size()) + 1, type, 1);
  const std::string encoded = openssl::written(
      [&](BIO* to) { ASN1_STRING_print_ex(to, value, ASN1_STRFLGS_DUMP_ALL | ASN1_STRFLGS_DUMP_DER); });
  return (keyword != keywords.end() ? keyword->second : oid) + "=" + config_text::lower_case(encoded);
}

}  // namespace

std::optional<env::Subject> subject_of(const X509* certificate) {
  if (certificate == nullptr) return std::nullopt;
  const X509_NAME* name = X509_get_subject_name(certificate);
  std::map<int, std::vector<std::string>, std::greater<>> components;
  for (int i = 0; i < X509_NAME_entry_count(name); ++i) {
    const X509_NAME_ENTRY* entry = X509_NAME_get_entry(name, i);
    components[X509_NAME_ENTRY_set(entry)].push_back(java_attribute(entry));
  }
  env::Subject subject;
  for (const auto& [index, attributes] : components)
    subject.name += fmt::format("{}{}", subject.name.empty() ? "" : ",", fmt::join(attributes, "+"));
  subject.former_name =
      openssl::written([&](BIO* to) { X509_NAME_print_ex(to, name, 0, XN_FLAG_RFC2253 & ~ASN1_STRFLGS_ESC_MSB); });
  return subject;
}

}  // namespace ordeal::real
