// Casts: which conversions between types exist, in which contexts, and how they are computed. They
// comprise pg_cast and PostgreSQL's automatic casts through text.
#ifndef SQL_ENGINE_EXPRESSION_CASTS_CASTS_H_
#define SQL_ENGINE_EXPRESSION_CASTS_CASTS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/time/time_zone.h"
#include "sql/engine/types/type.h"

namespace sql {

struct CastPath {
  enum class Kind : uint8_t {
    kNone,
    kRelabel,   // Both types have the same representation, so the value is unchanged.
    kFunction,  // A function of one argument converts the value.
  };
  Kind kind = Kind::kNone;
  CastContext context = CastContext::kExplicit;  // The least explicit context that allows the cast.
  const Function* function = nullptr;
};

// Looks up the cast between two types, ignoring type modifiers.
const CastPath& FindCast(const Type& from, const Type& to);
// Whether a cast exists other than an automatic one: through text, or of each element.
bool HasSpecificCast(const Type& from, const Type& to);
// The text of some types depends on the session's time zone, catalog or settings.
Volatility TextVolatility(const Type& type);

// Returns ApplyModifier() for `type` as an SQL function of (value, modifier, cut).
const Function* ModifierFunction(const Type& type);
// Returns the function that formats a value as clients see it. concat() and similar functions use
// it. A cast to text differs from it for booleans and char(n).
const Function* OutputFunction(const Type& type);

// Returns the function that formats a value of `type` as JSON.
const Function* JsonFunction(const Type& type);

// --- Entries of the cast table ---

struct CastEntry {
  const char* signature;  // In the syntax of registry.h: "int4(float8) int4".
  PlainBody evaluate;
  CastContext context = CastContext::kImplicit;
  unsigned traits = 0;
};
absl::Span<const CastEntry> NumberCasts();
absl::Span<const CastEntry> MoneyCasts();
absl::Span<const CastEntry> MacaddrCasts();
absl::Span<const CastEntry> TransactionIdCasts();
absl::Span<const CastEntry> TextCasts();
absl::Span<const CastEntry> TimeCasts();
absl::Span<const CastEntry> JsonCasts();
absl::Span<const CastEntry> NetworkCasts();
absl::Span<const CastEntry> RangeCasts();
absl::Span<const CastEntry> BitCasts();
absl::Span<const CastEntry> FormerTypeCasts();

// Casts an integer to bit(n). Unlike other casts it depends on the modifier: it keeps the last n
// bits.
ExpressionPtr IntegerAsBits(ExpressionPtr integer, const Type& to);

// --- Conversions that depend on the session ---

// Returns the session's time zone, or UTC outside a session.
const TimeZone& ZoneOf(const Evaluation& in);

// Parses a value, resolving 'now', table names and the like in the session.
absl::StatusOr<Datum> ReadText(const Type& type, absl::string_view text, const Evaluation& in);
std::string WriteText(const Type& type, const Datum& value, const Evaluation& in);
// Formats a value like a cast to text: "true" where a client would see "t".
std::string TextOf(const Type& type, const Datum& value, const Evaluation& in);
// Whether `text` parses to the same value in every session and at any time. This is false for
// 'today' and for a timestamptz without a zone.
bool IsFixedText(const Type& type, absl::string_view text);
// If the meaning of `text` depends on the date order, returns a text that has in every order the
// meaning that `text` has in `order`. Fails if `text` is invalid in `order` only.
absl::StatusOr<std::optional<std::string>> WithIsoDates(const Type& type, absl::string_view text,
                                                        DateOrder order);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_CASTS_CASTS_H_
