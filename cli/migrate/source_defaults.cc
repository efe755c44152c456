#include "cli/migrate/source_defaults.h"

#include <map>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/migrate/schema_copy.h"
#include "runtime/base/status_macros.h"

namespace cli {

namespace {

constexpr char kIsolationSetting[] = "default_transaction_isolation";

// These settings change what a statement does. Each row has a name, the default of the database,
// and whether ALTER DATABASE has set that. The default is null if this session's role hides it.
constexpr char kDefaultsOfDatabase[] = R"(
  SELECT name, coalesce(own, CASE WHEN source !~ 'user|client' THEN reset_val
                                  WHEN name = 'default_transaction_isolation' THEN boot_val END),
         own IS NOT NULL
  FROM pg_catalog.pg_settings LEFT JOIN (
    SELECT split_part(one, '=', 1), substr(one, strpos(one, '=') + 1)
    FROM pg_catalog.pg_db_role_setting JOIN pg_catalog.pg_database d ON d.oid = setdatabase,
         unnest(setconfig) one
    WHERE datname = current_database() AND setrole = 0) stored (key, own) ON lower(key) = lower(name)
  WHERE name IN ('default_transaction_isolation', 'TimeZone', 'DateStyle', 'IntervalStyle',
                 'timezone_abbreviations', 'search_path', 'default_text_search_config',
                 'bytea_output', 'extra_float_digits', 'standard_conforming_strings',
                 'backslash_quote', 'array_nulls', 'transform_null_equals', 'xmlbinary',
                 'xmloption', 'statement_timeout', 'lock_timeout', 'idle_session_timeout',
                 'idle_in_transaction_session_timeout', 'lc_time', 'lc_numeric')
  ORDER BY lower(name))";

std::string AlterDefault(const Side& target, const std::string& name, const std::string& value) {
  // A search path is a list of names, which are quoted already.
  return absl::StrCat("ALTER DATABASE ", QuotedName(target.database()), " SET ", name, " = ",
                      name == "search_path" && !value.empty() && value != "\"\""
                          ? value
                          : QuotedText(value == "\"\"" ? "" : value));
}

// Returns whether Isochron's default gives the same results.
bool MeansTheSame(const std::string& name, const std::string& theirs, const std::string& ours) {
  if (name.starts_with("lc_"))
    return theirs == "C" || theirs.starts_with("C.") || theirs == "POSIX";
  return absl::AsciiStrToLower(theirs) == absl::AsciiStrToLower(ours) || theirs == "Etc/" + ours;
}

}  // namespace

absl::StatusOr<std::string> SetIsolation(Side* target, const std::string& isolation) {
  RETURN_IF_ERROR(target->Run(AlterDefault(*target, kIsolationSetting, isolation)));
  return absl::StrCat("New sessions in Isochron start at ", absl::AsciiStrToUpper(isolation));
}

absl::Status KeepDefaults(Side* source, Side* target, const std::string& isolation,
                          std::vector<std::string>* remarks) {
  ASSIGN_OR_RETURN(Side usual, source->NewUsualSession());
  ASSIGN_OR_RETURN(const TextRows theirs, usual.Rows(kDefaultsOfDatabase));
  ASSIGN_OR_RETURN(const TextRows known, target->Rows("SELECT name, boot_val FROM pg_settings"));
  std::map<std::string, std::string> ours = {{"timezone_abbreviations", "Default"}};
  for (const std::vector<std::string>& setting : known) ours[setting[0]] = setting[1];
  std::vector<std::string> kept;
  for (const std::vector<std::string>& setting : theirs) {
    const std::string& name = setting[0];
    const std::string& value = setting[1];
    if (name == kIsolationSetting) {
      const std::string level = isolation.empty() ? absl::AsciiStrToLower(value) : isolation;
      ASSIGN_OR_RETURN(const std::string said, SetIsolation(target, level));
      remarks->push_back(level == absl::AsciiStrToLower(value)
                             ? said + ", as in the source. --isolation chooses another level."
                             : said + ", and not at " + absl::AsciiStrToUpper(value) + ".");
      continue;
    }
    if (setting[2] == "t" || value.empty() || MeansTheSame(name, value, ours[name])) continue;
    ASSIGN_OR_RETURN(const std::string refusal,
                     TryStatement(target, AlterDefault(*target, name, value)));
    if (refusal.empty()) {
      kept.push_back(absl::StrCat(name, " = ", value));
    } else {
      remarks->push_back(absl::StrCat("The source's default ", name, " = ", value,
                                      " does not move. Isochron has ", ours[name], "."));
    }
  }
  if (!kept.empty()) {
    remarks->push_back(absl::StrCat("The database keeps these defaults of the source's server: ",
                                    absl::StrJoin(kept, "; "), "."));
  }
  return absl::OkStatus();
}

}  // namespace cli
