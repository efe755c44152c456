// Reads JSON objects or arrays as rows. The library validates each row. Its members are then cut
// from the original text, because parsing would round numbers to double precision.
#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "cli/import/import_column.h"
#include "cli/import/notations.h"
#include "cli/import/sheet.h"
#include "cli/import/text_file.h"
#include "runtime/base/status_macros.h"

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

bool IsValidJson(absl::string_view text) {
  return nlohmann::json::accept(text.begin(), text.end());
}

// Returns the first character inside the brackets of an array, or 0 if `value` is not an array.
char StartOfElements(absl::string_view value) {
  if (!absl::ConsumePrefix(&value, "[")) return 0;
  SkipComments(&value);
  return value.empty() ? ']' : value[0];
}

struct JsonMember {
  std::string key;
  absl::string_view value;
};

// Returns the members of a valid object, or the elements of a valid array with the keys 1, 2, ...
std::vector<JsonMember> MembersOf(absl::string_view container) {
  const bool keyed = container[0] == '{';
  container = container.substr(1, container.size() - 2);
  std::vector<JsonMember> members;
  for (SkipAny(&container, " \t\r\n"); !container.empty(); SkipAny(&container, ", \t\r\n")) {
    JsonMember& member = members.emplace_back();
    member.key = keyed ? CellOfJson(TakeJsonValue(&container)).text : absl::StrCat(members.size());
    SkipAny(&container, ": \t\r\n");
    member.value = TakeJsonValue(&container);
  }
  return members;
}

// Lists the arrays in an object and in the objects within it, each under its keys: "data.items".
void ListArrays(absl::string_view object, const std::string& prefix, int depth,
                std::vector<JsonMember>* arrays) {
  constexpr int kDepthMax = 16;
  for (const JsonMember& member : MembersOf(object)) {
    if (member.value[0] == '[') arrays->push_back({prefix + member.key, member.value});
    if (member.value[0] == '{' && depth < kDepthMax)
      ListArrays(member.value, absl::StrCat(prefix, member.key, "."), depth + 1, arrays);
  }
}

std::string KeysOf(const std::vector<JsonMember>& members) {
  return absl::StrJoin(members, ", ",
                       [](std::string* out, const JsonMember& member) { *out += member.key; });
}

class JsonTable {
 public:
  JsonTable(absl::string_view text, LayoutOptions options, std::vector<std::string> whole_members)
      : text_(text), options_(std::move(options)), whole_members_(std::move(whole_members)) {}

  // Reads all rows once, and sets the sheet's format, headings and notes.
  absl::Status Survey(Sheet* sheet) {
    RETURN_IF_ERROR(FindRows(&sheet->notes));
    of_arrays_ = absl::StartsWith(rows_, "[");
    sheet->format = of_arrays_ ? "JSON arrays" : "JSON objects";
    sheet->objects = !of_arrays_;
    if (of_arrays_) return ReadFirstArray(sheet);
    RETURN_IF_ERROR(ForEachRow([](const SheetRow&) { return absl::OkStatus(); }));
    sheet->headings.resize(columns_.size());
    for (const auto& [key, column] : columns_) sheet->headings[column] = key;
    if (has_features_) {
      sheet->notes.emplace_back(
          "The properties of GeoJSON features become columns, and \"type\": \"Feature\" is "
          "skipped.");
    }
    return absl::OkStatus();
  }

  absl::Status ForEachRow(const RowVisitor& visit) {
    const char line_end = absl::StrContains(text_, '\n') ? '\n' : '\r';
    const char* counted = text_.data();
    SheetRow row{.line = 1};
    absl::string_view rest = rows_;
    size_t position = 0;
    for (SkipComments(&rest); !rest.empty(); SkipComments(&rest)) {
      ++position;
      row.line += std::count(counted, rest.data(), line_end);
      counted = rest.data();
      const absl::string_view value = TakeJsonValue(&rest);
      if (!IsValidJson(value)) {
        return absl::InvalidArgumentError(absl::StrCat(
            "line ", row.line, " does not begin a valid JSON ", of_arrays_ ? "array" : "object",
            "; JSON allows no NaN, Infinity, single quotes or comma before a closing bracket"));
      }
      if (value[0] != (of_arrays_ ? '[' : '{')) return NotARow(row.line, value, position);
      RETURN_IF_ERROR(of_arrays_ ? ReadArray(value, &row) : ReadObject(value, &row));
      if (value.data() != header_) RETURN_IF_ERROR(visit(row));
      SkipAny(&rest, ", \t\r\n");
    }
    return absl::OkStatus();
  }

 private:
  absl::Status NotARow(size_t line, absl::string_view value, size_t position) const {
    std::string message = absl::StrCat("line ", line, " has ", Excerpt(value), " where a JSON ",
                                       of_arrays_ ? "array" : "object", " should be");
    const auto is_array = [](const JsonMember& member) { return member.value[0] == '['; };
    // --rows chooses one array, so with several it would lose the rows of the others.
    if (value[0] == '[' && IsValidJson(outer_array_) &&
        std::ranges::count_if(MembersOf(outer_array_), is_array) == 1)
      absl::StrAppend(&message, "; if that array has the rows, use --rows ", position);
    return absl::InvalidArgumentError(message);
  }

  bool IsWhole(absl::string_view key) const {
    return std::ranges::count(whole_members_, SqlNameFor(key)) > 0;
  }

  // Sets `rows_` to a sequence of values: the whole file, or the inside of an array.
  absl::Status FindRows(std::vector<std::string>* notes) {
    rows_ = text_;
    SkipComments(&rows_);
    rows_ = absl::StripAsciiWhitespace(absl::StripSuffix(absl::StripAsciiWhitespace(rows_), "```"));
    absl::string_view rest = rows_;
    if (StartOfElements(rest) == '{' && options_.json_rows.empty()) outer_array_ = rest;
    const bool may_wrap =
        absl::StartsWith(rest, "{") || (absl::StartsWith(rest, "[") && !options_.json_rows.empty());
    const absl::string_view first = may_wrap ? TakeJsonValue(&rest) : "";
    SkipComments(&rest);
    if (options_.json_rows == ".") {
      // The values at the top of the file are the rows.
    } else if (!first.empty() && rest.empty() && IsValidJson(first)) {
      RETURN_IF_ERROR(Unwrap(first, notes));
    } else if (!options_.json_rows.empty()) {
      return absl::InvalidArgumentError("--rows is for a file that is one valid JSON value");
    }
    if (const char start = StartOfElements(rows_); start == '{' || start == '[' || start == ']') {
      if (!absl::ConsumePrefix(&rows_, "[") || !absl::ConsumeSuffix(&rows_, "]"))
        return absl::InvalidArgumentError(
            "the JSON array is not closed; the file may be cut short");
      SkipComments(&rows_);
    }
    return absl::OkStatus();
  }

  // A file that is one object often wraps the rows, as in {"count": 2, "results": [...]}.
  absl::Status Unwrap(absl::string_view object, std::vector<std::string>* notes) {
    std::vector<JsonMember> arrays;
    ListArrays(object, "", 0, &arrays);
    const std::string& named = options_.json_rows;
    std::vector<JsonMember> found;
    for (const JsonMember& array : arrays) {
      const bool has_rows =
          StartOfElements(array.value) == '{' && !IsWhole(array.key.substr(0, array.key.find('.')));
      if (named.empty() ? has_rows : array.key == named) found.push_back(array);
    }
    if (found.empty() && !named.empty())
      return absl::InvalidArgumentError(absl::StrCat("the file has no array ", named));
    if (found.size() > 1) {
      return absl::InvalidArgumentError(
          absl::StrCat("the file has several arrays of rows: ", KeysOf(found),
                       "; choose one with --rows, or use --rows . for a single row"));
    }
    if (found.empty()) {
      if (arrays.empty()) return absl::OkStatus();
      notes->push_back(absl::StrCat("The file is one object, so it is one row. Its arrays (see ",
                                    "--rows): ", KeysOf(arrays), "."));
      return absl::OkStatus();
    }
    rows_ = found[0].value;
    std::vector<JsonMember> others = MembersOf(object);
    std::erase_if(others,
                  [this](const JsonMember& one) { return one.value.data() == rows_.data(); });
    const char* const item = object[0] == '[' ? "item " : "";
    notes->push_back(
        absl::StrCat("The rows are the elements of ", item, found[0].key, " (see --rows)."));
    if (!others.empty())
      absl::StrAppend(&notes->back(), " Everything else is skipped: ", item, KeysOf(others), ".");
    return absl::OkStatus();
  }

  absl::Status ReadFirstArray(Sheet* sheet) {
    SheetRow first;
    absl::Status read = ForEachRow([&](const SheetRow& row) {
      first = row;
      return absl::CancelledError();
    });
    if (!absl::IsCancelled(read)) return read;
    sheet->headings.resize(*(width_ = first.cells.size()));
    if (options_.no_header) return absl::OkStatus();
    for (size_t i = 0; i < first.cells.size(); ++i) {
      const Cell& cell = first.cells[i];
      sheet->headings[i] = cell.text;
      if (options_.header_line == first.line || cell.empty() ||
          (cell.kind == Cell::Kind::kString && FormOfValue(cell.text) <= ValueForm::kText))
        continue;
      return absl::InvalidArgumentError(
          absl::StrCat("the first array, in line ", first.line, ", should name the columns, but ",
                       Excerpt(cell.text), " looks like data; use --no-header or --header-line"));
    }
    header_ = rows_.data();
    absl::StrAppend(&sheet->format, ", of which the first is the header");
    return absl::OkStatus();
  }

  absl::Status ReadArray(absl::string_view array, SheetRow* row) const {
    row->cells.clear();
    for (const JsonMember& element : MembersOf(array))
      row->cells.push_back(CellOfJson(element.value));
    const size_t width = width_.value_or(row->cells.size());
    if (row->cells.size() > width || (row->cells.size() < width && !options_.short_rows)) {
      return absl::InvalidArgumentError(absl::StrCat("line ", row->line, " has an array with ",
                                                     row->cells.size(), " of ", width, " values"));
    }
    row->cells.resize(width);
    return absl::OkStatus();
  }

  // Replaces the members of a GeoJSON feature by its properties, its geometry and its id.
  void OpenFeature(std::vector<JsonMember>* members) {
    const auto type = std::ranges::find(*members, "type", &JsonMember::key);
    const auto properties = std::ranges::find(*members, "properties", &JsonMember::key);
    if (type == members->end() || type->value != "\"Feature\"" || properties == members->end() ||
        (properties->value[0] != '{' && properties->value != "null") || IsWhole("properties"))
      return;
    has_features_ = true;
    std::vector<JsonMember> opened;
    if (properties->value != "null") opened = MembersOf(properties->value);
    for (const JsonMember& member : *members) {
      if (&member == &*type || &member == &*properties) continue;
      opened.push_back(
          {member.key == "geometry" ? member.key : "feature_" + member.key, member.value});
    }
    *members = std::move(opened);
  }

  // Adds unknown keys to `columns_`.
  absl::Status ReadObject(absl::string_view object, SheetRow* row) {
    std::vector<JsonMember> members = MembersOf(object);
    OpenFeature(&members);
    row->cells.assign(columns_.size(), {});
    for (const JsonMember& member : members) {
      const size_t column = columns_.try_emplace(member.key, columns_.size()).first->second;
      row->cells.resize(columns_.size());
      if (!row->cells[column].empty()) {
        return absl::InvalidArgumentError(
            absl::StrCat("line ", row->line, " has the key ", Excerpt(member.key), " twice"));
      }
      row->cells[column] = CellOfJson(member.value);
    }
    return absl::OkStatus();
  }

  absl::string_view text_;
  LayoutOptions options_;
  std::vector<std::string> whole_members_;
  absl::string_view rows_;
  bool of_arrays_ = false;
  absl::string_view outer_array_;  // The whole file, if it begins as an array of objects.
  bool has_features_ = false;
  std::map<std::string, size_t> columns_;  // For objects, the column of each key.
  std::optional<size_t> width_;            // For arrays, the length of the first.
  const char* header_ = nullptr;           // For arrays, the start of the one that is the header.
};

}  // namespace

bool LooksLikeJson(absl::string_view text) {
  SkipComments(&text);
  const char start = StartOfElements(text);
  if (absl::StartsWith(text, "{") || start == '{' || start == '[') return true;
  // A line such as [id],[name] is a header.
  return start != 0 && IsValidJson(TakeJsonValue(&text)) && !absl::StartsWith(text, ",");
}

absl::StatusOr<Sheet> ReadJsonRows(absl::string_view text, const LayoutOptions& options,
                                   const std::vector<std::string>& whole_members) {
  if (!options.skip_lines.empty())
    return absl::InvalidArgumentError("--skip-lines is not for a JSON file");
  JsonTable table(text, options, whole_members);
  Sheet sheet{.format = "", .json = true};
  RETURN_IF_ERROR(table.Survey(&sheet));
  sheet.for_each_row = [table = std::move(table)](const RowVisitor& visit) mutable {
    return table.ForEachRow(visit);
  };
  return sheet;
}

}  // namespace cli
