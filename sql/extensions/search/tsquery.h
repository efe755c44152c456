// tsquery: lexemes that are combined by !, <->, & and |.
//
// A value is a string in PostgreSQL's binary format. Query is the form that code reads, and
// QueryBuilder makes values.
#ifndef SQL_EXTENSIONS_SEARCH_TSQUERY_H_
#define SQL_EXTENSIONS_SEARCH_TSQUERY_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/datum.h"

namespace sql::search {

inline constexpr int kDistanceMax = 16384;
inline constexpr size_t kQueryItemsMax = 1 << 20;

// The numbers of the operators are those of the binary format.
enum class ItemKind : uint8_t { kLexeme, kNot, kAnd, kOr, kPhrase };

struct QueryItem {
  ItemKind kind = ItemKind::kLexeme;
  std::string lexeme = {};
  uint8_t weights = 0;  // One bit for each weight that the lexeme may have. 0 accepts all.
  bool prefix = false;
  int distance = 1;  // The distance of a phrase.
  size_t size = 1;   // The number of items in its subtree.

  bool Accepts(int weight) const { return weights == 0 || (weights >> weight & 1) != 0; }
};

// A tree in postfix order. It is shallow enough for recursion.
struct Query {
  std::vector<QueryItem> items;

  bool empty() const { return items.empty(); }
  size_t root() const { return items.size() - 1; }
  const QueryItem& operator[](size_t at) const { return items[at]; }
  // The operands of the operator at `at`. The only operand of NOT is the right one.
  static size_t Right(size_t at) { return at - 1; }
  size_t Left(size_t at) const { return at - 1 - items[at - 1].size; }
};

Query ReadTsquery(const Datum& value);

// A stack machine: operands are pushed, and an operator replaces the topmost ones.
class QueryBuilder {
 public:
  void Push(QueryItem lexeme);
  // Pushes the subtree at `at`.
  void Push(const Query& query, size_t at);
  // A stop word vanishes from the query, but still counts in the distance of a phrase around it.
  void PushStopWord() { operands_.emplace_back(); }
  void Apply(ItemKind kind, int distance = 1);

  size_t operands() const { return operands_.size(); }
  // Fails if a limit was exceeded, and from then on.
  const absl::Status& status() const { return status_; }
  // Requires at most one operand.
  absl::StatusOr<Datum> Finish() const;

 private:
  struct Operand {
    size_t size = 0;  // 0 if it has only stop words.
    int depth = 0;
    // The stop words that have vanished from its two ends. An empty operand has the same in both.
    int before = 0;
    int after = 0;
  };
  Operand Join(ItemKind kind, int distance, Operand left, Operand right);
  Operand AddOperator(ItemKind kind, int distance, Operand left, Operand right);

  std::vector<QueryItem> items_;
  std::vector<Operand> operands_;
  size_t bytes_ = 0;
  absl::Status status_;
};

// Parses the syntax of tsquery. `push` must push one operand for each lexeme in the text.
using PushOperand = absl::FunctionRef<absl::Status(QueryItem written, QueryBuilder* builder)>;
absl::StatusOr<Datum> ParseTsquery(absl::string_view text, PushOperand push);
absl::StatusOr<Datum> ParseTsquery(absl::string_view text);
void AppendTsqueryText(const Datum& value, std::string* out);

// Takes the whole of `bytes`.
absl::StatusOr<Datum> TsqueryFromBinary(absl::string_view bytes);

absl::Status CheckDistance(int64_t distance);

// Returns bytes that sort as PostgreSQL sorts queries. Like it, they ignore weights and prefixes.
std::string SortKeyOfTsquery(const Datum& value);
// The checksum by which PostgreSQL sorts the lexemes of queries, and shortens trigrams.
uint32_t ChecksumOf(absl::string_view bytes);

}  // namespace sql::search

#endif  // SQL_EXTENSIONS_SEARCH_TSQUERY_H_
