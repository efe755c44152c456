#include "sql/engine/plan/definitions/key_libraries.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sql/engine/expression/functions/texts/identifier.h"
#include "sql/engine/expression/library_uses.h"
#include "sql/engine/expression/library_versions.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/rows/index_classes.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/type_definition.h"

namespace sql {
namespace {

// Returns null if this node has all recorded libraries of the index.
const KeyLibrary* OutdatedLibraryOf(const Index& index) {
  const auto found = std::ranges::find_if(index.libraries, [](const KeyLibrary& library) {
    return library.fingerprint != CurrentFingerprint(library.kind, library.part);
  });
  return found == index.libraries.end() ? nullptr : &*found;
}

bool HasOwnOutdatedKeys(const Table& table, const Index& index) {
  return OutdatedKeyColumn(table, index) != nullptr || OutdatedLibraryOf(index) != nullptr;
}

absl::Status OutdatedKeysError(const Table& table, const Index& index) {
  const std::string reindex = absl::StrCat("run REINDEX INDEX ", QuoteIdentifier(table.schema), ".",
                                           QuoteIdentifier(index.name), ".");
  if (std::ranges::count(index.libraries, MarkOfUnbuiltIndex()) > 0) {
    return SqlError(
        {.sqlstate = sqlstate::kNotInPrerequisiteState,
         .message = absl::StrCat("index \"", index.name, "\" could not be rebuilt by a restore"),
         .detail = "Its keys depend on OIDs, which the restore has changed.",
         .hint = absl::StrCat("To rebuild it, or to see why that fails, ", reindex)});
  }
  std::string what;
  std::string detail;
  if (const Column* const column = OutdatedKeyColumn(table, index)) {
    const CollationSpec& spec = column->type.collation->spec();
    what = absl::StrCat("collation \"", spec.name, "\"");
    detail =
        absl::StrCat("Its version is ", spec.version, ", but the ICU library of this node has ",
                     VersionOfLocale(spec.locale).value_or("none"), ".");
  } else {
    const KeyLibrary& library = *OutdatedLibraryOf(index);
    what = DescribeLibrary(library);
    detail =
        library.fingerprint == 0
            ? "That version was not recorded, and the nodes differ in it or have made other keys."
            : absl::StrCat("Its fingerprint is ", absl::Hex(library.fingerprint),
                           ", but this node has ",
                           absl::Hex(CurrentFingerprint(library.kind, library.part)), ".");
  }
  return SqlError({.sqlstate = sqlstate::kNotInPrerequisiteState,
                   .message = absl::StrCat("index \"", index.name,
                                           "\" was built with another version of ", what),
                   .detail = std::move(detail),
                   .hint = absl::StrCat("Give all nodes the same libraries, and ", reindex)});
}

}  // namespace

bool HasLibraryKeys(const Table& table, const Index& index) {
  return std::ranges::any_of(index.columns, [&table](const IndexColumn& key) {
    return AnyNestedType(table.columns[key.column].type, [](const Type& type) {
      return !type.collation.compares_bytes() || IgnoresCase(type.id);
    });
  });
}

std::vector<KeyLibrary> CurrentLibrariesOf(const Catalog& catalog, const Table& table,
                                           const Index& index) {
  if (table.partitioning) return {};  // Only its partitions have entries.
  LibraryUses uses(&catalog);
  bool computed = index.partial();
  for (const IndexColumn& key : index.columns) {
    const Column& column = table.columns[key.column];
    computed |= column.is_index_expression();
    uses.AddType(column.type);
    const IndexClass* const used =
        index.inverted ? FindIndexClass(index.method, key.operator_class, BaseTypeOf(column.type))
                       : nullptr;
    if (used != nullptr && (used->terms & kTrigramTerms) != 0) uses.AddLetters();
  }
  if (computed) {
    const IndexRules rules = BindIndexRules(catalog, table, index).value_or(IndexRules());
    if (rules.predicate != nullptr) uses.AddExpression(*rules.predicate);
    for (const ComputedColumn& each : rules.expressions) uses.AddExpression(*each.value);
  }
  return uses.Current();
}

KeyLibrary MarkOfUnbuiltIndex() { return {.kind = KeyLibrary::Kind::kUnicode, .part = "unbuilt"}; }

bool IsOutdated(const Table& table, const Index& index) {
  return HasOwnOutdatedKeys(table, table.primary()) || HasOwnOutdatedKeys(table, index);
}

absl::Status CheckKeysAreCurrent(const Table& table, const Index& index) {
  for (const Index* const each : {&table.primary(), &index}) {
    if (HasOwnOutdatedKeys(table, *each)) return OutdatedKeysError(table, *each);
  }
  return absl::OkStatus();
}

}  // namespace sql
