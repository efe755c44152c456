#include "sql/services/changes/output_plugin.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/services/changes/command_words.h"

namespace sql::changes {

absl::Status NamedOptions::Add(const std::string& name, std::string value) {
  if (values_.emplace(name, std::move(value)).second) return absl::OkStatus();
  return SqlError(sqlstate::kSyntaxError, "conflicting or redundant options");
}

std::optional<std::string> NamedOptions::Take(const std::string& name) {
  const auto taken = values_.extract(name);
  return taken ? std::optional(taken.mapped()) : std::nullopt;
}

absl::StatusOr<bool> NamedOptions::TakeBoolean(const std::string& name, bool otherwise) {
  const std::optional<std::string> text = Take(name);
  if (!text) return otherwise;
  const absl::StatusOr<Datum> value = FromText(kBooleanType, *text, {});
  if (value.ok()) return value->boolean();
  return SqlError(sqlstate::kInvalidParameter, name + " requires a Boolean value");
}

absl::StatusOr<std::vector<std::string>> NamedOptions::TakeNames(const std::string& name) {
  std::vector<std::string> names;
  const std::optional<std::string> text = Take(name);
  if (!text) return names;
  CommandWords words(*text);
  do {
    names.push_back(words.TakeName().value_or(""));
  } while (!names.back().empty() && words.Take(","));
  if (!names.back().empty() && words.End().ok()) return names;
  return SqlError(sqlstate::kInvalidName, absl::StrCat("invalid ", name, " syntax"));
}

absl::Status NamedOptions::RefuseRest() const {
  if (values_.empty()) return absl::OkStatus();
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("unrecognized option \"", values_.begin()->first, "\""));
}

absl::StatusOr<std::unique_ptr<OutputPlugin>> MakePlugin(const std::string& name,
                                                         const SessionFacts* session) {
  if (name == "pgoutput") return MakePgoutput(session);
  if (name == "json") return MakeJsonOutput(session);
  if (name == "test_decoding") return MakeTestDecoding(session);
  return SqlError({.sqlstate = sqlstate::kFeatureNotSupported,
                   .message = absl::StrCat("the output plugin \"", name, "\" is not supported"),
                   .hint = "Use pgoutput, json or test_decoding."});
}

}  // namespace sql::changes
