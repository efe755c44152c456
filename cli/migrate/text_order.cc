#include "cli/migrate/text_order.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "cli/migrate/schema_copy.h"
#include "runtime/base/status_macros.h"

namespace cli {

namespace {

// Each row has a collation, and the tables whose partitions are ranges of texts under it.
constexpr char kUsedCollations[] = R"(
  SELECT format('%I.%I', nspname, collname),
         (SELECT string_agg(partrelid::regclass::text, ', ' ORDER BY partrelid)
          FROM pg_partitioned_table WHERE partstrat = 'r' AND c.oid = ANY (partcollation::oid[]))
  FROM pg_collation c JOIN pg_namespace n ON n.oid = collnamespace
  WHERE collname = 'default' OR c.oid IN (
    SELECT attcollation FROM pg_attribute WHERE attrelid >= 16384 AND NOT attisdropped)
  ORDER BY c.oid)";

constexpr char kAsciiSamples[] =
    "'a', 'A', 'b', 'B', 'Z', 'ab', 'aB', 'Ab', 'a b', 'a c', 'a-a', 'a_c', 'a.d', 'a1', 'a10', "
    "'a2', '_z', '-y', '.x', '@w', '#v', '$u', '+t', '10', '9', ' s', 'ch', 'cz', 'aa', 'v', 'w'";
// The source sorts those of these that its encoding has.
constexpr const char* kOtherSamples[] = {"ä", "Ä", "å", "é", "ß", "ñ", "ø",  "ÿ",  "€",  "š",
                                         "ł", "ı", "ё", "я", "Я", "ω", "あ", "ア", "中", "한"};

absl::StatusOr<std::string> SamplesOf(Side* source) {
  std::string samples = kAsciiSamples;
  for (const char* const sample : kOtherSamples) {
    absl::Status known = source->Run("SELECT " + QuotedText(sample));
    if (IsWorthAnotherTry(known)) return known;
    if (known.ok()) absl::StrAppend(&samples, ", ", QuotedText(sample));
  }
  return samples;
}

}  // namespace

absl::Status CompareTextOrders(Side* source, Side* target, std::vector<std::string>* remarks) {
  ASSIGN_OR_RETURN(const TextRows collations, source->Rows(kUsedCollations));
  ASSIGN_OR_RETURN(const std::string samples, SamplesOf(source));
  for (const std::vector<std::string>& collation : collations) {
    const std::string query =
        absl::StrCat("SELECT quote_literal(s) FROM unnest(ARRAY[", samples,
                     "]) WITH ORDINALITY samples (s, n) ORDER BY s COLLATE ", collation[0], ", n");
    // A collation that Isochron lacks is among the refusals already.
    ASSIGN_OR_RETURN(const std::string refusal, TryStatement(target, query));
    if (!refusal.empty()) continue;
    ASSIGN_OR_RETURN(const std::vector<std::string> theirs, source->Column(query));
    ASSIGN_OR_RETURN(const std::vector<std::string> ours, target->Column(query));
    const auto [first, second] = std::ranges::mismatch(theirs, ours);
    if (first == theirs.end() || second == ours.end()) continue;
    const bool is_default = collation[0] == "pg_catalog.\"default\"";
    remarks->push_back(absl::StrCat(
        "Texts sort in another order under ",
        is_default ? "the database's collation" : "the collation " + collation[0], ": ", *first,
        " comes before ", *second, " in PostgreSQL, and after it in Isochron. ",
        "That changes ORDER BY, min(), max() and comparisons with < and >."));
    if (collation[1].empty()) continue;
    remarks->push_back(
        absl::StrCat("So a row of ", collation[1],
                     " may lie outside of its partition, which would stop the copy."));
  }
  return absl::OkStatus();
}

}  // namespace cli
