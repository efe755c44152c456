#include "sql/engine/commands/extensions/control_file.h"

#include <map>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/frame/settings/search_path.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/text/utf8.h"

namespace sql {
namespace {

// Takes a word or a quoted string, and the blanks after it.
std::optional<std::string> TakeControlToken(absl::string_view* line) {
  std::string token;
  if (absl::ConsumePrefix(line, "'")) {
    while (absl::ConsumePrefix(line, "\\") || !absl::ConsumePrefix(line, "'") ||
           absl::StartsWith(*line, "'")) {
      if (line->empty()) return std::nullopt;
      token += line->front();
      line->remove_prefix(1);
    }
  } else {
    token = std::string(line->substr(0, line->find_first_of(" \t=#'")));
    if (token.empty()) return std::nullopt;
    line->remove_prefix(token.size());
  }
  *line = absl::StripLeadingAsciiWhitespace(*line);
  return token;
}

absl::Status SetControlParameter(const std::string& file, const std::string& name,
                                 const std::string& value, ExtensionControl* control) {
  const std::map<std::string, std::string*> texts = {{"default_version", &control->default_version},
                                                     {"directory", &control->directory},
                                                     {"comment", &control->comment},
                                                     {"encoding", &control->encoding},
                                                     {"module_pathname", &control->module_pathname},
                                                     {"schema", &control->schema}};
  const std::map<std::string, bool*> flags = {{"relocatable", &control->relocatable},
                                              {"superuser", &control->superuser},
                                              {"trusted", &control->trusted}};
  const auto wrong = [&](const char* state, const char* problem) {
    return SqlError(state,
                    absl::StrCat("parameter \"", name, "\" in file \"", file, "\" ", problem));
  };
  if (absl::StrContains(file, "--") && (name == "directory" || name == "default_version"))
    return wrong(sqlstate::kSyntaxError, "belongs in the primary control file");
  if (texts.contains(name)) {
    *texts.at(name) = value;
  } else if (flags.contains(name)) {
    const absl::StatusOr<Datum> flag = FromText(kBooleanType, value, {});
    if (!flag.ok()) return wrong(sqlstate::kInvalidParameter, "requires a Boolean value");
    *flags.at(name) = flag->boolean();
  } else if (name == "requires") {
    std::optional<std::vector<std::string>> names = ParseSearchPath(value);
    if (!names) return wrong(sqlstate::kInvalidParameter, "must be a list of extension names");
    control->required = *std::move(names);
  } else {
    return wrong(sqlstate::kSyntaxError, "is not recognized");
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status ParseControlFile(const std::string& file, absl::string_view text,
                              ExtensionControl* control) {
  int number = 0;
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    ++number;
    line = absl::StripAsciiWhitespace(line);
    if (line.empty() || line.front() == '#') continue;
    const bool is_text = CheckText(line).ok();
    const std::optional<std::string> name = TakeControlToken(&line);
    line = absl::StripLeadingAsciiWhitespace(absl::StripPrefix(line, "="));
    const std::optional<std::string> value = TakeControlToken(&line);
    if (!is_text || !name || !value || (!line.empty() && line.front() != '#')) {
      return SqlError(sqlstate::kSyntaxError,
                      absl::StrCat("syntax error in file \"", file, "\" line ", number));
    }
    RETURN_IF_ERROR(SetControlParameter(file, *name, *value, control));
  }
  if (!control->relocatable || control->schema.empty()) return absl::OkStatus();
  return SqlError(sqlstate::kSyntaxError,
                  absl::StrCat("file \"", file, "\" gives a schema to a relocatable extension"));
}

}  // namespace sql
