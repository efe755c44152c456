#include "cli/shell/print_options.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "cli/shell/variables.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"

namespace cli {
namespace {

// An option is either a text, or one of `choices`, whose index is the value of its field.
struct PrintOption {
  absl::string_view name;
  absl::string_view subject;  // As the sentence about it starts.
  std::string TableStyle::* text = nullptr;
  std::vector<absl::string_view> choices = {};
  int (*get)(const PrintOptions&) = nullptr;
  void (*set)(PrintOptions*, int) = nullptr;
};

template <auto kField>
PrintOption StyleChoice(absl::string_view name, absl::string_view subject,
                        const std::vector<absl::string_view>& choices) {
  return {name,
          subject,
          nullptr,
          choices,
          [](const PrintOptions& options) { return static_cast<int>(options.style.*kField); },
          [](PrintOptions* options, int index) {
            auto& field = options->style.*kField;
            field = static_cast<std::remove_reference_t<decltype(field)>>(index);
          }};
}

const std::vector<PrintOption>& AllPrintOptions() {
  static const std::vector<PrintOption> options = {
      StyleChoice<&TableStyle::border>("border", "Border style", {"0", "1", "2"}),
      {"csv_fieldsep", "Field separator for CSV", &TableStyle::csv_separator},
      StyleChoice<&TableStyle::expanded>("expanded", "Expanded display", {"off", "on", "auto"}),
      {"fieldsep", "Field separator", &TableStyle::separator},
      StyleChoice<&TableStyle::row_count>("footer", "Default footer", {"off", "on"}),
      StyleChoice<&TableStyle::layout>("format", "Output format",
                                       {"aligned", "unaligned", "csv", "json"}),
      StyleChoice<&TableStyle::unicode>("linestyle", "Line style", {"ascii", "unicode"}),
      {"null", "Null display", &TableStyle::null_text},
      {"pager",
       "Pager usage",
       nullptr,
       {"off", "on", "always"},
       [](const PrintOptions& all) { return static_cast<int>(all.pager); },
       [](PrintOptions* all, int index) { all->pager = static_cast<PrintOptions::Pager>(index); }},
      {"recordsep", "Record separator", &TableStyle::record_separator},
      {"title", "Title", &TableStyle::title},
      StyleChoice<&TableStyle::only_rows>("tuples_only", "Tuples only", {"off", "on"}),
  };
  return options;
}

std::string ShownValue(const PrintOption& option, const PrintOptions& options, const char* quote) {
  if (option.text == nullptr) return std::string(option.choices[option.get(options)]);
  return absl::StrCat(quote, absl::Utf8SafeCEscape(options.style.*option.text), quote);
}

// A choice may be abbreviated.
absl::StatusOr<int> FindChoice(const PrintOption& option, const std::string& value) {
  if (const absl::StatusOr<bool> on = ParseSwitch(value, ""); on.ok() && option.choices[0] == "off")
    return *on ? 1 : 0;
  const auto starts = [&](absl::string_view one) { return absl::StartsWithIgnoreCase(one, value); };
  if (std::ranges::count_if(option.choices, starts) == 1)
    return static_cast<int>(std::ranges::find_if(option.choices, starts) - option.choices.begin());
  return absl::InvalidArgumentError(absl::StrCat(option.name, " cannot be \"", value,
                                                 "\" in this shell; its values are ",
                                                 absl::StrJoin(option.choices, ", ")));
}

}  // namespace

absl::StatusOr<std::string> PrintOptions::Set(const std::string& name,
                                              const std::optional<std::string>& value) {
  if (name == "x") return Set("expanded", value);
  if (name == "t") return Set("tuples_only", value);
  if (name == "C") return Set("title", value);
  if (name == "fieldsep_zero" || name == "recordsep_zero")
    return Set(name.substr(0, name.find('_')), std::string(1, '\0'));
  const auto option = std::ranges::find(AllPrintOptions(), name, &PrintOption::name);
  if (option == AllPrintOptions().end()) {
    return sql::SqlError({.sqlstate = sql::sqlstate::kFeatureNotSupported,
                          .message = absl::StrCat("this shell has no print option \"", name, "\""),
                          .hint = "\\pset lists the options."});
  }
  if (name == "csv_fieldsep" && value &&
      (value->size() != 1 || value->find_first_of("\"\r\n") == 0)) {
    return absl::InvalidArgumentError(
        "csv_fieldsep must be one byte, and not a double quote or a line end");
  }
  if (option->text != nullptr) {
    if (value || name == "title") style.*option->text = value.value_or("");
  } else if (value) {
    ASSIGN_OR_RETURN(const int index, FindChoice(*option, *value));
    option->set(this, index);
  } else if (option->choices[0] == "off") {
    option->set(this, option->get(*this) == 0 ? 1 : 0);
  }
  return absl::StrCat(option->subject, " is ", ShownValue(*option, *this, "\""), ".");
}

absl::Status PrintOptions::Assign(const std::string& assignment) {
  const size_t equals = assignment.find('=');
  if (equals == std::string::npos) return Set(assignment, std::nullopt).status();
  return Set(assignment.substr(0, equals), assignment.substr(equals + 1)).status();
}

std::string PrintOptions::List() const {
  std::string lines;
  for (const PrintOption& option : AllPrintOptions())
    absl::StrAppendFormat(&lines, "%-24s %s\n", option.name, ShownValue(option, *this, "'"));
  return lines;
}

}  // namespace cli
