// Reads JSON objects as rows. The library validates each object. Its members are then cut from the
// original text, because parsing would round numbers to double precision.
#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "cli/import/sheet.h"
#include "runtime/status_macros.h"

namespace cli {

namespace {

void SkipAny(absl::string_view* text, absl::string_view characters) {
  text->remove_prefix(std::min(text->size(), text->find_first_not_of(characters)));
}

// Removes blank lines, comment lines and Markdown fences from the start of `text`.
void SkipComments(absl::string_view* text) {
  const auto starts_with = [text](const char* mark) { return absl::StartsWith(*text, mark); };
  for (SkipAny(text, " \t\r\n"); starts_with("//") || starts_with("#") || starts_with("```");
       SkipAny(text, " \t\r\n"))
    text->remove_prefix(std::min(text->size(), text->find_first_of("\r\n")));
}

// Removes the JSON value at the start of `text` and returns it, without validating it.
absl::string_view TakeJsonValue(absl::string_view* text) {
  size_t end = 0;
  bool in_string = false;
  for (int depth = 0; end < text->size(); ++end) {
    const char c = (*text)[end];
    if (in_string && c == '\\') {
      ++end;
    } else if (in_string || c == '"') {
      in_string = in_string != (c == '"');
    } else if (depth == 0 && end > 0 && absl::StrContains("{}],: \t\r\n", c)) {
      break;
    } else {
      depth += static_cast<int>(c == '{' || c == '[') - static_cast<int>(c == '}' || c == ']');
    }
  }
  const absl::string_view value = text->substr(0, end);
  text->remove_prefix(value.size());
  return value;
}

Cell CellOfJson(absl::string_view value) {
  if (value == "null") return {};
  if (value[0] == '"')
    return {Cell::Kind::kString,
            nlohmann::json::parse(value.begin(), value.end()).get<std::string>()};
  return {value[0] == '{' || value[0] == '[' ? Cell::Kind::kDocument : Cell::Kind::kPlain,
          std::string(value)};
}

using KeyColumns = std::map<std::string, size_t>;

absl::Status ReadObject(absl::string_view object, KeyColumns* columns, SheetRow* row) {
  if (object[0] != '{' || !nlohmann::json::accept(object.begin(), object.end())) {
    return absl::InvalidArgumentError(
        absl::StrCat("line ", row->line,
                     " does not begin a valid JSON object; JSON allows no NaN, Infinity, single "
                     "quotes or comma before a closing bracket"));
  }
  row->cells.assign(columns->size(), {});
  for (SkipAny(&object, "{ \t\r\n"); object != "}"; SkipAny(&object, ", \t\r\n")) {
    const absl::string_view key = TakeJsonValue(&object);
    const size_t column = columns->try_emplace(CellOfJson(key).text, columns->size()).first->second;
    row->cells.resize(columns->size());
    if (!row->cells[column].empty()) {
      return absl::InvalidArgumentError(
          absl::StrCat("line ", row->line, " has the key ", key, " twice"));
    }
    SkipAny(&object, ": \t\r\n");
    row->cells[column] = CellOfJson(TakeJsonValue(&object));
  }
  return absl::OkStatus();
}

// Adds unknown keys to `columns`.
absl::Status ForEachObject(absl::string_view text, KeyColumns* columns, const RowVisitor& visit) {
  const char line_end = absl::StrContains(text, '\n') ? '\n' : '\r';
  const char* counted = text.data();
  SkipComments(&text);
  text = absl::StripAsciiWhitespace(absl::StripSuffix(absl::StripAsciiWhitespace(text), "```"));
  if (absl::ConsumePrefix(&text, "[") && !absl::ConsumeSuffix(&text, "]")) {
    return absl::InvalidArgumentError("the JSON array is not closed; the file may be cut short");
  }
  SheetRow row{.line = 1};
  for (SkipComments(&text); !text.empty(); SkipComments(&text)) {
    row.line += std::count(counted, text.data(), line_end);
    counted = text.data();
    RETURN_IF_ERROR(ReadObject(TakeJsonValue(&text), columns, &row));
    RETURN_IF_ERROR(visit(row));
    SkipAny(&text, ", \t\r\n");
  }
  return absl::OkStatus();
}

}  // namespace

bool LooksLikeJson(absl::string_view text) {
  SkipComments(&text);
  SkipAny(&text, "[ \t\r\n");
  return absl::StartsWith(text, "{");
}

absl::StatusOr<Sheet> ReadJsonRows(absl::string_view text) {
  KeyColumns columns;
  RETURN_IF_ERROR(ForEachObject(text, &columns, [](const SheetRow&) { return absl::OkStatus(); }));
  Sheet sheet{.format = "JSON objects", .json = true};
  sheet.headings.resize(columns.size());
  for (const auto& [key, column] : columns) sheet.headings[column] = key;
  sheet.for_each_row = [text, columns](const RowVisitor& visit) mutable {
    return ForEachObject(text, &columns, visit);
  };
  return sheet;
}

}  // namespace cli
