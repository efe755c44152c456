#include "sql/engine/rows/inverted_codec.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "storage/key_encoding.h"

namespace sql {
namespace {

constexpr size_t kTermBytesMax = 128;
constexpr size_t kHashedTermBytes = 8;
constexpr size_t kTextEndBytes = 2;  // The terminator of a text in a key.

}  // namespace

InvertedCodec::InvertedCodec(TableId table, IndexId index, bool hashed)
    : index_(IndexPrefix(table, index)), hashed_(hashed) {}

storage::Key InvertedCodec::PrefixOf(size_t column, absl::string_view term) const {
  if (hashed_) return absl::StrCat(index_, term);
  return index_ + static_cast<char>(column) +
         storage::KeyBuilder().AppendText(term.substr(0, kTermBytesMax), {}).Take();
}

storage::KeyRange InvertedCodec::RangeOf(const TermRange& terms) const {
  storage::Key first = PrefixOf(terms.column, terms.first);
  if (!terms.last) return storage::PrefixRange(first);
  storage::Key last = PrefixOf(terms.column, *terms.last);
  last.resize(last.size() - kTextEndBytes);
  storage::KeyRange range = storage::PrefixRange(last);
  range.start = std::move(first);
  return range;
}

absl::StatusOr<storage::Key> InvertedCodec::RowKeyOf(absl::string_view entry) const {
  const size_t known = index_.size() + (hashed_ ? kHashedTermBytes : 1);
  if (entry.size() < known) return absl::DataLossError("an index entry has no term");
  storage::KeyReader reader(entry.substr(known));
  if (!hashed_) RETURN_IF_ERROR(reader.ReadText({}).status());
  return storage::Key(reader.rest());
}

}  // namespace sql
