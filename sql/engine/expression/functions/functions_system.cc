// Functions about the session and the server.
#include <algorithm>
#include <array>
#include <cstdint>
#include <iterator>
#include <limits>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/release.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/expression/functions/identifiers/random_uuid.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/syntax/scanning/keywords.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/numbers/decimal.h"
#include "sql/engine/types/value_coding.h"

namespace sql {
namespace {

#if defined(__aarch64__)
constexpr absl::string_view kPlatform = "aarch64-unknown-linux-gnu";
#else
constexpr absl::string_view kPlatform = "x86_64-pc-linux-gnu";
#endif

// Drivers parse the version number after the word "PostgreSQL".
std::string Version(const Evaluation& in) {
  return absl::StrCat("PostgreSQL ", in.session->Setting("server_version").value_or("15.0"),
                      " (Isochron) on ", kPlatform, ", Isochron ", runtime::ReleaseNumber(),
                      ", 64-bit");
}

std::string User(const Evaluation& in) { return in.session->user(); }
std::string UserOfSession(const Evaluation& in) { return SessionUser(*in.session); }
std::string Database(const Evaluation& in) { return in.session->database(); }
int64_t ProcessId(const Evaluation& in) { return in.session->process_id(); }
std::string DatabaseEncoding() { return "UTF8"; }
std::string ClientEncoding(const Evaluation& in) {
  return in.session->Setting("client_encoding").value_or("UTF8");
}

// --- Schemas ---

// Whether new objects go into the temporary schema, which does not exist yet.
bool AwaitsTemporarySchema(const Catalog& catalog) {
  for (const std::string& listed : catalog.scope().search_path) {
    if (listed == "pg_temp") return catalog.FindSchema(listed) == nullptr;
    if (std::ranges::count(catalog.search_path(), listed) > 0) break;
  }
  return false;
}

std::optional<std::string> CurrentSchema(const Evaluation& in) {
  const Catalog& catalog = in.session->catalog();
  if (AwaitsTemporarySchema(catalog)) return "pg_temp";
  if (catalog.search_path().empty()) return std::nullopt;
  return catalog.search_path().front();
}

Array CurrentSchemas(const Evaluation& in, bool implicit) {
  const Catalog& catalog = in.session->catalog();
  std::vector<std::string> schemas = implicit ? catalog.lookup_path() : catalog.search_path();
  if (AwaitsTemporarySchema(catalog))
    schemas.insert(schemas.end() - std::ssize(catalog.search_path()), "pg_temp");
  Array names;
  for (std::string& schema : schemas) names.elements.emplace_back(std::move(schema));
  return names;
}

// --- Settings ---

absl::StatusOr<std::optional<std::string>> SettingOrNull(const Evaluation& in,
                                                         const std::string& name, bool missing_ok) {
  std::optional<std::string> value = in.session->Setting(absl::AsciiStrToLower(name));
  if (!value && !missing_ok) {
    return SqlError(sqlstate::kUndefinedObject,
                    absl::StrCat("unrecognized configuration parameter \"", name, "\""));
  }
  return value;
}
absl::StatusOr<std::optional<std::string>> Setting(const Evaluation& in, const std::string& name) {
  return SettingOrNull(in, name, false);
}

// A null value resets the setting.
absl::StatusOr<std::string> SetConfig(const Evaluation& in, const Datum& name, const Datum& value,
                                      const Datum& local) {
  if (name.is_null()) return SqlError("22004", "SET requires parameter name");
  const std::string setting = absl::AsciiStrToLower(name.text());
  RETURN_IF_ERROR(
      in.session->SetConfig(setting, value.is_null() ? std::nullopt : std::optional(value.text()),
                            !local.is_null() && local.boolean()));
  return in.session->Setting(setting).value_or("");
}

// --- Others ---

// Implements pg_typeof().
int64_t PgTypeOf(const Function& self, const Datum&) { return OidOf(self.arguments[0]); }

// Implements pg_column_size(). As in PostgreSQL, a value of variable length counts 4 more bytes.
int64_t BytesOfColumnValue(const Function& self, const Datum& value) {
  constexpr int64_t kLengthBytes = 4;
  const Type& type = self.arguments[0];
  if (LengthOf(type) > 0) return LengthOf(type);
  if (value.kind() == Datum::Kind::kText) return kLengthBytes + std::ssize(value.text());
  std::string bytes;
  if (value.kind() == Datum::Kind::kRecord) {
    for (const Datum& field : value.record().fields) AppendDatum(field, &bytes);
  } else {
    AppendDatum(value, &bytes);
  }
  return kLengthBytes + std::ssize(bytes);
}

// Transaction ids never wrap around, so no row waits to be frozen. The catalog shows that as the
// id 0, in datfrozenxid and similar columns. Other ids do not count transactions.
absl::StatusOr<int64_t> AgeOfTransactionId(int64_t id) {
  if (id != 0) return NotSupported("the age of a transaction id that is not from the catalog");
  return 0;
}

// The log of notifications drops its oldest entries, so no listener can make it fill up.
double UsageOfNotificationQueue(Arguments /*none*/) { return 0; }

constexpr std::array<const char*, 6> kSizeUnits = {"bytes", "kB", "MB", "GB", "TB", "PB"};

// Implements pg_size_pretty(), using the largest unit in which the size is at least 10.
absl::StatusOr<std::string> PrettyDecimalSize(const Decimal& bytes) {
  constexpr int64_t kMax = 10 * 1024;
  Decimal size = bytes.sign() < 0 ? bytes.Negated() : bytes;
  size_t unit = 0;
  // The size counts halves of the unit until it is rounded at the end.
  for (Decimal limit(kMax); Decimal::Compare(size, limit) >= 0 && unit + 1 < kSizeUnits.size();
       ++unit) {
    ASSIGN_OR_RETURN(size, Decimal::DivideTruncated(size, Decimal(unit == 0 ? 512 : 1024), 0));
    limit = Decimal(2 * kMax - 1);
  }
  if (unit > 0) {
    ASSIGN_OR_RETURN(size, Decimal::DivideTruncated(size, Decimal(2), 1));
    size = size.Rounded(0);
  }
  return absl::StrCat(bytes.sign() < 0 ? "-" : "", size.ToText(), " ", kSizeUnits[unit]);
}
absl::StatusOr<std::string> PrettySize(int64_t bytes) { return PrettyDecimalSize(Decimal(bytes)); }

// Implements pg_size_bytes(), the inverse of pg_size_pretty().
absl::StatusOr<int64_t> BytesOfSize(const std::string& text) {
  const absl::string_view size = absl::StripAsciiWhitespace(text);
  const size_t digits = size.find_last_of("0123456789.") + 1;
  const absl::string_view unit = absl::StripLeadingAsciiWhitespace(size.substr(digits));
  ErrorReport invalid{.sqlstate = sqlstate::kInvalidParameter,
                      .message = absl::StrCat("invalid size: \"", text, "\"")};
  const absl::StatusOr<Decimal> number = Decimal::FromText(size.substr(0, digits));
  if (HasState(number.status(), sqlstate::kNumberOutOfRange)) return number.status();
  if (!number.ok()) return SqlError(invalid);
  for (size_t i = 0; i < kSizeUnits.size(); ++i) {
    if (!unit.empty() && !absl::EqualsIgnoreCase(unit, kSizeUnits[i])) continue;
    ASSIGN_OR_RETURN(const Decimal bytes,
                     Decimal::Multiply(*number, Decimal(int64_t{1} << (10 * i))));
    return bytes.ToInteger(TypeId::kBigint);
  }
  invalid.detail = absl::StrCat("Invalid size unit: \"", unit, "\".");
  invalid.hint = absl::StrCat("Valid units are ", absl::StrJoin(kSizeUnits, ", "), ".");
  return SqlError(invalid);
}

// Implements pg_get_keywords().
Array KeywordRows(const Function& self) {
  // The code and the description of each syntax::KeywordUse.
  constexpr std::pair<const char*, const char*> kUses[] = {
      {"U", "unreserved"},
      {"C", "unreserved (cannot be function or type name)"},
      {"T", "reserved (can be function or type name)"},
      {"R", "reserved"}};
  Array rows;
  for (const auto& [word, use] : syntax::Keywords()) {
    const auto& [code, description] = kUses[static_cast<size_t>(use)];
    const bool bare = syntax::CanBeBareLabel(word);
    rows.elements.emplace_back(Record{self.result,
                                      {Datum(word), Datum(code), Datum(bare), Datum(description),
                                       Datum(bare ? "can be bare label" : "requires AS")}});
  }
  return rows;
}

bool IsInRecovery(const Evaluation& in) { return in.session->Setting("in_hot_standby") == "on"; }

constexpr FunctionEntry kSystemFunctions[] = {
    {"version() text", Wrap<Version>, kStable},
    {"current_user() name", Wrap<User>, kStable},
    {"session_user() name", Wrap<UserOfSession>, kStable},
    {"current_database() name", Wrap<Database>, kStable},
    {"current_schema() name", Wrap<CurrentSchema>, kStable},
    {"current_schemas(bool) name[]", Wrap<CurrentSchemas>, kStable},
    {"current_setting(text) text", Wrap<Setting>, kStable},
    {"current_setting(text, bool) text", Wrap<SettingOrNull>, kStable},
    {"set_config(text, text, bool) text", Wrap<SetConfig>, kVolatile | kTakesNulls},
    {"pg_backend_pid() int4", Wrap<ProcessId>, kStable},
    {"pg_client_encoding() name", Wrap<ClientEncoding>, kStable},
    {"getdatabaseencoding() name", Wrap<DatabaseEncoding>, kStable},
    {"pg_is_in_recovery() bool", Wrap<IsInRecovery>, kStable},
    {"pg_get_keywords() setof word text, catcode char, barelabel bool, catdesc text, baredesc text",
     Wrap<KeywordRows>, kStable},

    {"gen_random_uuid() uuid", Wrap<RandomUuid>, kVolatile},
    {"pg_typeof(T) regtype", Wrap<PgTypeOf>, kTakesNulls | kNamesType},
    {"pg_typeof(T[]) regtype", Wrap<PgTypeOf>, kTakesNulls | kNamesType},
    {"pg_column_size(T) int4", Wrap<BytesOfColumnValue>, kStable, runtime::Level::k3},
    {"pg_column_size(T[]) int4", Wrap<BytesOfColumnValue>, kStable, runtime::Level::k3},
    {"age(int8) int4", Wrap<AgeOfTransactionId>, kStable, runtime::Level::k3},
    {"mxid_age(int8) int4", Wrap<AgeOfTransactionId>, kStable, runtime::Level::k3},
    {"pg_notification_queue_usage() float8", Wrap<UsageOfNotificationQueue>, kStable,
     runtime::Level::k3},
    {"pg_size_bytes(text) int8", Wrap<BytesOfSize>, 0, runtime::Level::k2},
    {"pg_size_pretty(int8) text", Wrap<PrettySize>},
    {"pg_size_pretty(numeric) text", Wrap<PrettyDecimalSize>},
};

}  // namespace

FunctionEntries SystemFunctions() { return kSystemFunctions; }

}  // namespace sql
