// Parses the options of COPY and rejects invalid combinations.
#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/commands/copy/copy_format.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

absl::StatusOr<bool> BooleanOption(absl::string_view name, std::string value) {
  absl::AsciiStrToLower(&value);
  if (value == "true" || value == "on" || value == "1") return true;
  if (value == "false" || value == "off" || value == "0") return false;
  return SqlError(sqlstate::kSyntaxError, absl::StrCat(name, " requires a Boolean value"));
}

absl::StatusOr<char> OneByte(absl::string_view name, const std::string& value) {
  if (value.size() == 1) return value.front();
  return SqlError(sqlstate::kFeatureNotSupported,
                  absl::StrCat("COPY ", name, " must be a single one-byte character"));
}

absl::Status ReadFormat(std::string value, CopyOptions* options) {
  absl::AsciiStrToLower(&value);
  if (value == "text") {
    options->format = CopyOptions::Format::kText;
  } else if (value == "csv") {
    options->format = CopyOptions::Format::kCsv;
    options->delimiter = ',';
    options->null = "";
  } else if (value == "binary") {
    options->format = CopyOptions::Format::kBinary;
  } else {
    return SqlError(sqlstate::kInvalidParameter,
                    absl::StrCat("COPY format \"", value, "\" not recognized"));
  }
  return absl::OkStatus();
}

// Returns the column flag that an option sets, or null if it takes no column list.
bool CopyColumn::* ColumnFlag(absl::string_view option) {
  if (option == "force_quote") return &CopyColumn::force_quote;
  if (option == "force_not_null") return &CopyColumn::force_not_null;
  return option == "force_null" ? &CopyColumn::force_null : nullptr;
}

absl::Status BadOption(absl::string_view name) {
  if (ColumnFlag(name) == nullptr) {
    return SqlError(sqlstate::kSyntaxError, absl::StrCat("option \"", name, "\" not recognized"));
  }
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("argument to option \"", name, "\" must be a list of column names"));
}

absl::Status ReadOption(const std::string& name, const std::string& value, CopyOptions* options) {
  if (name == "format") return absl::OkStatus();  // This option was already read.
  if (name == "null") {
    options->null = value;
  } else if (name == "delimiter") {
    ASSIGN_OR_RETURN(options->delimiter, OneByte(name, value));
  } else if (name == "quote") {
    ASSIGN_OR_RETURN(options->quote, OneByte(name, value));
  } else if (name == "escape") {
    ASSIGN_OR_RETURN(options->escape, OneByte(name, value));
  } else if (name == "header" && absl::EqualsIgnoreCase(value, "match")) {
    options->header = options->match_header = true;
  } else if (name == "header") {
    ASSIGN_OR_RETURN(options->header, BooleanOption(name, value));
  } else if (name == "freeze") {
    // A hint for PostgreSQL's vacuum. Rows here never need freezing.
    RETURN_IF_ERROR(BooleanOption(name, value).status());
  } else if (name == "encoding") {
    ASSIGN_OR_RETURN(const Charset* const charset, Charset::Find(value));
    if (options->format != CopyOptions::Format::kBinary) options->charset = charset;
  } else {
    return BadOption(name);
  }
  return absl::OkStatus();
}

// `given` holds the names of the options that the statement specified.
absl::Status CheckCombination(const CopyOptions& options, const std::set<std::string>& given,
                              bool from) {
  const bool csv = options.format == CopyOptions::Format::kCsv;
  const bool binary = options.format == CopyOptions::Format::kBinary;
  const bool forces_nulls = given.contains("force_not_null") || given.contains("force_null");
  const char* const unsupported = sqlstate::kFeatureNotSupported;
  const char* const invalid = sqlstate::kInvalidParameter;
  struct Rule {
    bool broken;
    const char* sqlstate;
    const char* message;
  };
  const Rule rules[] = {
      {binary && given.contains("delimiter"), sqlstate::kSyntaxError,
       "cannot specify DELIMITER in BINARY mode"},
      {binary && given.contains("null"), sqlstate::kSyntaxError,
       "cannot specify NULL in BINARY mode"},
      {binary && options.header, unsupported, "cannot specify HEADER in BINARY mode"},
      {options.match_header && !from, unsupported, "cannot use \"match\" with HEADER in COPY TO"},
      {absl::StrContains("\r\n", options.delimiter), invalid,
       "COPY delimiter cannot be newline or carriage return"},
      {options.null.find_first_of("\r\n") != std::string::npos, invalid,
       "COPY null representation cannot use newline or carriage return"},
      {!csv && absl::StrContains("\\.abcdefghijklmnopqrstuvwxyz0123456789", options.delimiter),
       invalid, "COPY delimiter cannot be a backslash, period, digit or lower-case letter"},
      {!csv && given.contains("quote"), unsupported, "COPY quote available only in CSV mode"},
      {!csv && given.contains("escape"), unsupported, "COPY escape available only in CSV mode"},
      {csv && options.delimiter == options.quote, invalid,
       "COPY delimiter and quote must be different"},
      {given.contains("force_quote") && (!csv || from), unsupported,
       "FORCE_QUOTE is available only for COPY TO in CSV mode"},
      {forces_nulls && (!csv || !from), unsupported,
       "FORCE_NULL and FORCE_NOT_NULL are available only for COPY FROM in CSV mode"},
      {absl::StrContains(options.null, options.delimiter), unsupported,
       "COPY delimiter must not appear in the NULL specification"},
      {csv && absl::StrContains(options.null, options.quote), unsupported,
       "CSV quote character must not appear in the NULL specification"},
  };
  for (const Rule& rule : rules) {
    if (rule.broken) return SqlError(rule.sqlstate, rule.message);
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<CopyOptions> ReadCopyOptions(const syntax::Copy& copy) {
  CopyOptions options;
  std::set<std::string> given;
  for (const auto& [name, value] : copy.options) {
    given.insert(name);
    if (name == "format") RETURN_IF_ERROR(ReadFormat(value, &options));
  }
  for (const auto& [name, columns] : copy.column_options) {
    given.insert(name);
    if (ColumnFlag(name) == nullptr || (columns.empty() && name != "force_quote")) {
      return BadOption(name);
    }
  }
  if (given.size() < copy.options.size() + copy.column_options.size()) {
    return SqlError(sqlstate::kSyntaxError, "conflicting or redundant options");
  }
  for (const auto& [name, value] : copy.options) RETURN_IF_ERROR(ReadOption(name, value, &options));
  if (!given.contains("escape")) options.escape = options.quote;
  RETURN_IF_ERROR(CheckCombination(options, given, copy.from));
  return options;
}

absl::Status ApplyColumnOptions(const syntax::Copy& copy, std::vector<CopyColumn>* columns) {
  for (const auto& [option, names] : copy.column_options) {
    const auto flag = ColumnFlag(option);
    if (flag == nullptr) return BadOption(option);
    for (CopyColumn& column : *columns) column.*flag = names.empty();
    for (const std::string& name : names) {
      const auto column = std::ranges::find(*columns, name, &CopyColumn::name);
      if (column == columns->end()) {
        return SqlError(sqlstate::kInvalidColumnReference,
                        absl::StrCat(absl::AsciiStrToUpper(option), " column \"", name,
                                     "\" not referenced by COPY"));
      }
      (*column).*flag = true;
    }
  }
  return absl::OkStatus();
}

}  // namespace sql
