#include "sql/engine/expression/terms/inverted_index.h"

#include <algorithm>

#include "runtime/base/check.h"
#include "sql/engine/expression/terms/distinct_list.h"
#include "sql/engine/expression/terms/value_terms.h"
#include "sql/engine/expression/vectors/vector_index.h"
#include "sql/engine/types/extension_registrar.h"

namespace sql {
namespace {

const std::vector<TermSource>& TermSources() {
  static const auto* const kSources = [] {
    auto* const sources = new std::vector<TermSource>(RecordsOfExtensions<TermSource>());
    sources->insert(sources->end(), {{kElementTerms, TermsOfArray},
                                     {kScalarTerms, TermsOfJsonbScalars},
                                     {kKeyTerms, TermsOfJsonbKeys},
                                     {kValueTerms, TermsOfValue}});
    return sources;
  }();
  return *kSources;
}

// Nodes of level 1 have only these. They are hashes that depend on the column.
constexpr unsigned kHashedTerms = kElementTerms | kScalarTerms | kKeyTerms;

}  // namespace

InvertedIndex::InvertedIndex(const Table& table, const Index& index)
    : table_(table), index_(index) {
  for (size_t i = 0; i < index.columns.size(); ++i) {
    const IndexClass* const found =
        FindIndexClass(index.method, index.columns[i].operator_class, TypeOf(i));
    CHECK(found != nullptr) << "a column of " << index.name << " has no operator class";
    kinds_.push_back(found->terms);
  }
}

Type InvertedIndex::TypeOf(size_t column) const {
  return BaseTypeOf(table_.columns[index_.columns[column].column].type);
}

InvertedCodec InvertedIndex::codec() const {
  const auto hashed = [](unsigned kinds) { return (kinds & ~kHashedTerms) == 0; };
  return InvertedCodec(table_.id, index_.id, std::ranges::all_of(kinds_, hashed));
}

std::vector<storage::Key> InvertedIndex::KeysOf(const Row& row, absl::string_view row_key,
                                                std::string* stored) const {
  if (index_.of_vectors()) {
    const VectorIndex leaves(table_, index_);
    const size_t leaf = leaves.Place(row[index_.columns.front().column], stored);
    return {leaves.PrefixOf(leaf).append(row_key.data(), row_key.size())};
  }
  const InvertedCodec entries = codec();
  DistinctList<storage::Key> keys;
  for (size_t i = 0; i < kinds_.size(); ++i) {
    const Datum& value = row[index_.columns[i].column];
    for (const TermSource& source : TermSources()) {
      if (value.is_null() || !Has(i, source.kind)) continue;
      for (const std::string& term : source.terms_of(i, TypeOf(i), value))
        keys.Add(entries.PrefixOf(i, term).append(row_key.data(), row_key.size()));
    }
  }
  return keys.Take();
}

}  // namespace sql
