// The arithmetic of pg_lsn, and the casts of pg_lsn and xid8 from and to their former types.
#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/numbers/decimal.h"
#include "sql/engine/types/numbers/unsigned_value.h"

namespace sql {
namespace {

absl::StatusOr<Decimal> BytesBetween(uint64_t to, uint64_t from) {
  return Decimal::FromText(to >= from ? absl::StrCat(to - from) : absl::StrCat("-", from - to));
}

absl::StatusOr<Decimal> SubtractLsns(const Datum& to, const Datum& from) {
  return BytesBetween(UnsignedOf(to), UnsignedOf(from));
}

absl::StatusOr<Decimal> SubtractLsnTexts(const std::string& end, const std::string& start) {
  ASSIGN_OR_RETURN(const uint64_t to, ParseLsn(end));
  ASSIGN_OR_RETURN(const uint64_t from, ParseLsn(start));
  return BytesBetween(to, from);
}

absl::StatusOr<Datum> LsnOfText(const std::string& text) {
  ASSIGN_OR_RETURN(const uint64_t lsn, ParseLsn(text));
  return UnsignedDatum(lsn);
}

absl::StatusOr<Datum> LsnOfNumber(const Decimal& number) {
  if (!number.is_number()) {
    return SqlError(sqlstate::kFeatureNotSupported, number.kind() == Decimal::Kind::kNaN
                                                        ? "cannot convert NaN to pg_lsn"
                                                        : "cannot convert infinity to pg_lsn");
  }
  uint64_t lsn = 0;
  if (absl::SimpleAtoi(number.Rounded(0).ToText(), &lsn)) return UnsignedDatum(lsn);
  return SqlError(sqlstate::kInvalidParameter, "pg_lsn out of range");
}

template <int kSign>
absl::StatusOr<Datum> MoveLsn(const Datum& lsn, const Decimal& bytes) {
  if (bytes.kind() == Decimal::Kind::kNaN) {
    return SqlError(sqlstate::kFeatureNotSupported,
                    kSign > 0 ? "cannot add NaN to pg_lsn" : "cannot subtract NaN from pg_lsn");
  }
  ASSIGN_OR_RETURN(const Decimal start, BytesBetween(UnsignedOf(lsn), 0));
  ASSIGN_OR_RETURN(const Decimal end, Decimal::Add(start, kSign > 0 ? bytes : bytes.Negated()));
  return LsnOfNumber(end);
}

absl::StatusOr<Datum> AddLsnToBytes(const Decimal& bytes, const Datum& lsn) {
  return MoveLsn<1>(lsn, bytes);
}

// The literal '-1' is read as the highest xid8, and becomes -1 again. An oid does the same.
int64_t BigintOfXid8(const Datum& id) { return static_cast<int64_t>(UnsignedOf(id)); }

absl::StatusOr<Datum> Xid8OfInteger(int64_t number) {
  if (number < 0) return SqlError(sqlstate::kNumberOutOfRange, "xid8 out of range");
  return UnsignedDatum(static_cast<uint64_t>(number));
}

constexpr FunctionEntry kLsnFunctions[] = {
    {"-(pg_lsn, pg_lsn) numeric", Wrap<SubtractLsns>, 0, runtime::Level::k3},
    {"-(pg_lsn, numeric) pg_lsn", Wrap<MoveLsn<-1>>, 0, runtime::Level::k3},
    {"+(pg_lsn, numeric) pg_lsn", Wrap<MoveLsn<1>>, 0, runtime::Level::k3},
    {"+(numeric, pg_lsn) pg_lsn", Wrap<AddLsnToBytes>, 0, runtime::Level::k3},
    {"pg_lsn(numeric) pg_lsn", Wrap<LsnOfNumber>, 0, runtime::Level::k3},
    {"pg_lsn(text) pg_lsn", Wrap<LsnOfText>, 0, runtime::Level::k2},
    {"pg_wal_lsn_diff(pg_lsn, pg_lsn) numeric", Wrap<SubtractLsns>, 0, runtime::Level::k3},
    {"pg_wal_lsn_diff(text, text) numeric", Wrap<SubtractLsnTexts>, 0, runtime::Level::k2},
};

constexpr CastEntry kFormerTypeCasts[] = {
    {"int8(xid8) int8", Wrap<BigintOfXid8>, CastContext::kImplicit},
    {"xid8(int2) xid8", Wrap<Xid8OfInteger>, CastContext::kAssignment},
    {"xid8(int4) xid8", Wrap<Xid8OfInteger>, CastContext::kAssignment},
    {"xid8(int8) xid8", Wrap<Xid8OfInteger>, CastContext::kAssignment},
    {"pg_lsn(text) pg_lsn", Wrap<LsnOfText>, CastContext::kAssignment},
    {"pg_lsn(varchar) pg_lsn", Wrap<LsnOfText>, CastContext::kAssignment},
};

}  // namespace

FunctionEntries LsnFunctions() { return kLsnFunctions; }
absl::Span<const CastEntry> FormerTypeCasts() { return kFormerTypeCasts; }

}  // namespace sql
