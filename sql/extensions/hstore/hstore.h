// The values of hstore. One is held as a jsonb object (jsonb.h) whose members are strings and
// nulls. Both types sort their keys by length and then by bytes.
#ifndef SQL_EXTENSIONS_HSTORE_HSTORE_H_
#define SQL_EXTENSIONS_HSTORE_HSTORE_H_

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/json/jsonb.h"

namespace sql {

// Keys with their values, which are texts or null.
using HstorePairs = std::vector<std::pair<std::string, Datum>>;

// The first of equal keys wins.
absl::StatusOr<Datum> MakeHstore(const HstorePairs& pairs);
// Converts the value of a member to a text or to null.
Datum HstoreValue(Jsonb member);

// Fails with 42601.
absl::StatusOr<Datum> ParseHstore(absl::string_view text);
void AppendHstoreText(Jsonb hstore, std::string* out);

// The binary format has the number of pairs, and then each key and value after its length. That is
// -1 for null.
absl::StatusOr<Datum> HstoreFromBinary(absl::string_view bytes);
void AppendHstoreBinary(Jsonb hstore, std::string* out);

}  // namespace sql

#endif  // SQL_EXTENSIONS_HSTORE_HSTORE_H_
