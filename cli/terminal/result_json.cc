#include "cli/terminal/result_json.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace cli {
namespace {

std::string JsonString(const std::string& text) {
  return nlohmann::json(text).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

std::string JsonScalar(ValueKind kind, const std::string& value) {
  if (kind == ValueKind::kBoolean) return value == "t" ? "true" : "false";
  const bool number = (kind == ValueKind::kExact || kind == ValueKind::kFloat) &&
                      value.find_first_of("NI") == std::string::npos;
  return number || kind == ValueKind::kJson ? value : JsonString(value);
}

// Removes an element from the front of an array's text. Returns nullopt for NULL.
std::optional<std::string> TakeElement(absl::string_view* text) {
  std::string element;
  if (!absl::ConsumePrefix(text, "\"")) {
    element = std::string(text->substr(0, text->find_first_of(",}")));
    text->remove_prefix(element.size());
    return element == "NULL" ? std::nullopt : std::optional(element);
  }
  while (!text->empty() && !absl::ConsumePrefix(text, "\"")) {
    if (text->size() > 1) absl::ConsumePrefix(text, "\\");
    element.push_back(text->front());
    text->remove_prefix(1);
  }
  return element;
}

std::string JsonArray(ValueKind kind, absl::string_view text) {
  // JSON has no place for bounds such as "[0:1]=".
  text.remove_prefix(std::min(text.find('{'), text.size()));
  std::string out;
  while (!text.empty()) {
    if (absl::ConsumePrefix(&text, "{")) {
      out += "[";
    } else if (absl::ConsumePrefix(&text, "}")) {
      out += "]";
    } else if (absl::ConsumePrefix(&text, ",")) {
      out += ", ";
    } else {
      const std::optional<std::string> element = TakeElement(&text);
      out += element ? JsonScalar(kind, *element) : "null";
    }
  }
  return out;
}

std::string JsonValue(const ResultTable::Column& column, const std::optional<std::string>& value) {
  if (!value) return "null";
  return column.array ? JsonArray(column.kind, *value) : JsonScalar(column.kind, *value);
}

std::vector<std::string> UniqueKeys(const ResultTable& table) {
  std::set<std::string> taken;
  for (const ResultTable::Column& column : table.columns) taken.insert(column.name);
  std::set<std::string> seen;
  std::vector<std::string> keys;
  for (const ResultTable::Column& column : table.columns) {
    std::string key = column.name;
    if (!seen.insert(key).second) {
      for (int n = 2; !taken.insert(key).second; ++n) key = absl::StrCat(column.name, "_", n);
    }
    keys.push_back(JsonString(key));
  }
  return keys;
}

}  // namespace

std::string DrawJson(const ResultTable& table) {
  const std::vector<std::string> keys = UniqueKeys(table);
  std::string out = "[";
  for (const auto& row : table.rows) {
    out += out.size() == 1 ? "{" : ",\n {";
    for (size_t i = 0; i < row.size(); ++i)
      absl::StrAppend(&out, i == 0 ? "" : ", ", keys[i], ": ", JsonValue(table.columns[i], row[i]));
    out += "}";
  }
  return out + "]\n";
}

}  // namespace cli
