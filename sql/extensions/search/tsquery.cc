#include "sql/extensions/search/tsquery.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/stack_depth.h"
#include "sql/engine/types/text/utf8.h"
#include "sql/extensions/search/tsvector.h"

namespace sql::search {
namespace {

constexpr int kQueryDepthMax = 10'000;
// The first byte of an item in the binary format.
constexpr char kLexemeTag = 1, kOperatorTag = 2;

void AppendNumber(size_t value, int bytes, std::string* out) {
  while (bytes-- > 0) out->push_back(static_cast<char>(value >> (8 * bytes)));
}

// Takes a big-endian number. Missing bytes count as 0xFF, which no valid item has.
uint32_t TakeNumber(int bytes, absl::string_view* rest) {
  uint32_t value = 0;
  for (; bytes > 0; --bytes) {
    value = value << 8 | (rest->empty() ? 0xFF : static_cast<uint8_t>(rest->front()));
    if (!rest->empty()) rest->remove_prefix(1);
  }
  return value;
}

std::optional<QueryItem> TakeItem(absl::string_view* rest) {
  const uint32_t tag = TakeNumber(1, rest), first = TakeNumber(1, rest);
  if (tag == kOperatorTag && first >= 1 && first <= static_cast<uint32_t>(ItemKind::kPhrase)) {
    QueryItem item{.kind = static_cast<ItemKind>(first)};
    if (item.kind == ItemKind::kPhrase) item.distance = static_cast<int>(TakeNumber(2, rest));
    return item;
  }
  const bool prefix = TakeNumber(1, rest) != 0;
  const size_t end = rest->find('\0');
  if (tag != kLexemeTag || first > 0xF || end == rest->npos) return std::nullopt;
  QueryItem item{.lexeme = std::string(rest->substr(0, end)),
                 .weights = static_cast<uint8_t>(first),
                 .prefix = prefix};
  rest->remove_prefix(end + 1);
  return item;
}

// The binary format lists the items in the reverse of postfix order.
std::optional<Query> DecodeQuery(absl::string_view bytes) {
  const size_t count = TakeNumber(4, &bytes);
  if (count > std::min(bytes.size(), kQueryItemsMax)) return std::nullopt;
  Query query{std::vector<QueryItem>(count)};
  for (size_t at = count; at-- > 0;) {
    std::optional<QueryItem> item = TakeItem(&bytes);
    if (!item) return std::nullopt;
    query.items[at] = *std::move(item);
  }
  for (size_t at = 0; at < count; ++at) {
    QueryItem& item = query.items[at];
    const int operands = item.kind == ItemKind::kLexeme ? 0 : item.kind == ItemKind::kNot ? 1 : 2;
    for (int i = 0; i < operands; ++i) {
      if (item.size > at) return std::nullopt;
      item.size += query[at - item.size].size;
    }
  }
  if (!bytes.empty() || (count > 0 && query.items.back().size != count)) return std::nullopt;
  return query;
}

int PriorityOf(ItemKind kind) {
  constexpr int kPriorities[] = {5, 4, 2, 1, 3};
  return kPriorities[static_cast<size_t>(kind)];
}

void AppendInfix(const Query& query, size_t at, int priority_min, std::string* out) {
  const QueryItem& item = query[at];
  const int priority = PriorityOf(item.kind);
  if (priority < priority_min) out->append("( ");
  if (item.kind == ItemKind::kLexeme) {
    AppendQuotedLexeme(item.lexeme, out);
    if (item.prefix || item.weights != 0) out->append(item.prefix ? ":*" : ":");
    for (int weight = 3; weight >= 0 && item.weights != 0; --weight) {
      if (item.Accepts(weight)) out->push_back(kWeightLetters[weight]);
    }
  } else if (item.kind == ItemKind::kNot) {
    out->push_back('!');
    AppendInfix(query, Query::Right(at), priority, out);
  } else {
    const bool phrase = item.kind == ItemKind::kPhrase;
    AppendInfix(query, query.Left(at), priority, out);
    if (phrase) {
      out->append(" <").append(item.distance == 1 ? "-" : std::to_string(item.distance));
      out->append("> ");
    } else {
      out->append(item.kind == ItemKind::kAnd ? " & " : " | ");
    }
    // Phrases are not associative.
    AppendInfix(query, Query::Right(at), phrase ? priority + 1 : priority, out);
  }
  if (priority < priority_min) out->append(" )");
}

// Greater operators, checksums and distances sort first, and right operands before left ones.
void AppendSortKey(const Query& query, size_t at, std::string* out) {
  const QueryItem& item = query[at];
  AppendNumber(~static_cast<size_t>(item.kind), 1, out);
  if (item.kind == ItemKind::kLexeme) {
    AppendNumber(ChecksumOf(item.lexeme) ^ 0x7FFFFFFF, 4, out);  // It is a signed number there.
    out->append(item.lexeme).push_back('\0');
    return;
  }
  AppendSortKey(query, Query::Right(at), out);
  if (item.kind != ItemKind::kNot) AppendSortKey(query, query.Left(at), out);
  if (item.kind == ItemKind::kPhrase) AppendNumber(~static_cast<size_t>(item.distance), 2, out);
}

// Turns infix text into the calls of a QueryBuilder, by the shunting-yard algorithm.
class QueryParser {
 public:
  QueryParser(absl::string_view text, PushOperand push) : whole_(text), rest_(text), push_(push) {}

  absl::StatusOr<Datum> Parse() {
    if (AtEnd()) return builder_.Finish();
    while (true) {
      RETURN_IF_ERROR(runtime::CheckInterrupt());
      RETURN_IF_ERROR(TakeOperand());
      RETURN_IF_ERROR(builder_.status());
      while (Take(")")) {
        Reduce(0);
        if (pending_.empty()) return Malformed();
        pending_.pop_back();
      }
      if (AtEnd()) break;
      ASSIGN_OR_RETURN(const Pending next, TakeOperator());
      Reduce(PriorityOf(next.kind));
      pending_.push_back(next);
    }
    Reduce(0);
    if (!pending_.empty()) return Malformed();
    return builder_.Finish();
  }

 private:
  // An operator that waits for its right operand. kLexeme stands for an opening parenthesis.
  struct Pending {
    ItemKind kind;
    int distance = 1;
  };

  bool AtEnd() { return (rest_ = absl::StripLeadingAsciiWhitespace(rest_)).empty(); }
  bool Take(absl::string_view token) { return !AtEnd() && absl::ConsumePrefix(&rest_, token); }
  absl::Status Malformed(absl::string_view problem = "syntax error") const {
    return SqlError(sqlstate::kSyntaxError, absl::StrCat(problem, " in tsquery: \"", whole_, "\""));
  }

  void Reduce(int priority_min) {
    for (; !pending_.empty() && pending_.back().kind != ItemKind::kLexeme &&
           PriorityOf(pending_.back().kind) >= priority_min;
         pending_.pop_back()) {
      builder_.Apply(pending_.back().kind, pending_.back().distance);
    }
  }

  absl::Status TakeOperand() {
    for (bool negation = false; (negation = Take("!")) || Take("(");) {
      if (pending_.size() > kQueryDepthMax) return StackDepthExceeded();
      pending_.push_back({negation ? ItemKind::kNot : ItemKind::kLexeme});
    }
    if (AtEnd()) return Malformed("no operand");
    if (rest_.front() == ':') return Malformed();
    QueryItem item;
    ASSIGN_OR_RETURN(item.lexeme, TakeLexeme("tsquery", whole_, "!&|()<", &rest_));
    for (bool more = absl::ConsumePrefix(&rest_, ":"); more && !rest_.empty();) {
      const std::optional<int> weight = WeightOfLetter(rest_.front());
      if (weight) item.weights |= 1 << *weight;
      item.prefix |= rest_.front() == '*';
      more = weight || rest_.front() == '*';
      if (more) rest_.remove_prefix(1);
    }
    return push_(std::move(item), &builder_);
  }

  absl::StatusOr<Pending> TakeOperator() {
    if (Take("&")) return Pending{ItemKind::kAnd};
    if (Take("|")) return Pending{ItemKind::kOr};
    if (!Take("<")) return Malformed();
    int64_t distance = 1;
    if (!absl::ConsumePrefix(&rest_, "-")) {
      const absl::string_view digits = rest_.substr(0, rest_.find_first_not_of("0123456789"));
      if (digits.empty()) return Malformed();
      RETURN_IF_ERROR(CheckDistance(absl::SimpleAtoi(digits, &distance) ? distance : -1));
      rest_.remove_prefix(digits.size());
    }
    if (!absl::ConsumePrefix(&rest_, ">") || rest_.empty()) return Malformed();
    return Pending{ItemKind::kPhrase, static_cast<int>(distance)};
  }

  const absl::string_view whole_;
  absl::string_view rest_;
  const PushOperand push_;
  std::vector<Pending> pending_;
  QueryBuilder builder_;
};

}  // namespace

Query ReadTsquery(const Datum& value) { return DecodeQuery(value.text()).value_or(Query()); }

void QueryBuilder::Push(QueryItem lexeme) {
  bytes_ += lexeme.lexeme.size() + 1;
  if (lexeme.lexeme.size() > kLexemeBytesMax)
    status_.Update(SqlError(sqlstate::kLimitExceeded, "word is too long in tsquery"));
  if (bytes_ > kContentBytesMax)
    status_.Update(SqlError(sqlstate::kLimitExceeded, "value is too big in tsquery"));
  if (!status_.ok()) return PushStopWord();
  items_.push_back(std::move(lexeme));
  operands_.push_back({.size = 1, .depth = 1});
}

void QueryBuilder::Push(const Query& query, size_t at) {
  for (size_t i = at + 1 - query[at].size; i <= at; ++i) {
    if (query[i].kind == ItemKind::kLexeme) {
      Push(query[i]);
    } else {
      Apply(query[i].kind, query[i].distance);
    }
  }
}

void QueryBuilder::Apply(ItemKind kind, int distance) {
  const Operand right = operands_.back();
  if (kind != ItemKind::kNot) {
    operands_.pop_back();
    operands_.back() = Join(kind, distance, operands_.back(), right);
  } else if (right.size > 0) {
    operands_.back() = AddOperator(kind, distance, {.before = right.before}, right);
  }
}

QueryBuilder::Operand QueryBuilder::Join(ItemKind kind, int distance, Operand left, Operand right) {
  if (kind != ItemKind::kPhrase) {
    if (left.size == 0 && right.size == 0) return left.before > right.before ? left : right;
    if (left.size == 0 || right.size == 0) return left.size == 0 ? right : left;
    left.before = right.after = 0;
    return AddOperator(kind, distance, left, right);
  }
  const int gap = std::min(left.after + distance + right.before, kDistanceMax);
  if (left.size > 0 && right.size > 0) return AddOperator(kind, gap, left, right);
  Operand joined = left.size == 0 ? right : left;
  if (left.size == 0) joined.before = gap;
  if (right.size == 0) joined.after = gap;
  return joined;
}

QueryBuilder::Operand QueryBuilder::AddOperator(ItemKind kind, int distance, Operand left,
                                                Operand right) {
  const Operand joined{.size = left.size + right.size + 1,
                       .depth = std::max(left.depth, right.depth) + 1,
                       .before = left.before,
                       .after = right.after};
  if (joined.depth > kQueryDepthMax) status_.Update(StackDepthExceeded());
  if (items_.size() >= kQueryItemsMax)
    status_.Update(SqlError(sqlstate::kLimitExceeded, "tsquery is too large"));
  if (status_.ok()) items_.push_back({.kind = kind, .distance = distance});
  return joined;
}

absl::StatusOr<Datum> QueryBuilder::Finish() const {
  RETURN_IF_ERROR(status_);
  std::string bytes;
  AppendNumber(items_.size(), 4, &bytes);
  for (const auto& item : std::views::reverse(items_)) {
    if (item.kind == ItemKind::kLexeme) {
      bytes.append({kLexemeTag, static_cast<char>(item.weights), static_cast<char>(item.prefix)});
      bytes.append(item.lexeme).push_back('\0');
    } else {
      bytes.append({kOperatorTag, static_cast<char>(item.kind)});
      if (item.kind == ItemKind::kPhrase) AppendNumber(item.distance, 2, &bytes);
    }
  }
  return Datum(std::move(bytes));
}

absl::StatusOr<Datum> ParseTsquery(absl::string_view text, PushOperand push) {
  return QueryParser(text, push).Parse();
}

absl::StatusOr<Datum> ParseTsquery(absl::string_view text) {
  RETURN_IF_ERROR(CheckText(text));
  return ParseTsquery(text, [](QueryItem written, QueryBuilder* builder) {
    builder->Push(std::move(written));
    return absl::OkStatus();
  });
}

void AppendTsqueryText(const Datum& value, std::string* out) {
  const Query query = ReadTsquery(value);
  if (!query.empty()) AppendInfix(query, query.root(), 0, out);
}

absl::StatusOr<Datum> TsqueryFromBinary(absl::string_view bytes) {
  const std::optional<Query> query = DecodeQuery(bytes);
  if (!query) return SqlError(sqlstate::kInvalidBinary, "malformed tsquery");
  for (const QueryItem& item : query->items) {
    RETURN_IF_ERROR(CheckText(item.lexeme));
    RETURN_IF_ERROR(CheckDistance(item.distance));
  }
  QueryBuilder builder;
  if (!query->empty()) builder.Push(*query, query->root());
  return builder.Finish();
}

absl::Status CheckDistance(int64_t distance) {
  if (distance >= 0 && distance <= kDistanceMax) return absl::OkStatus();
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("distance in phrase operator must be an integer value between zero "
                               "and ",
                               kDistanceMax, " inclusive"));
}

std::string SortKeyOfTsquery(const Datum& value) {
  const Query query = ReadTsquery(value);
  size_t bytes = 0;
  for (const QueryItem& item : query.items)
    bytes += item.kind == ItemKind::kLexeme ? item.lexeme.size() + 1 : 0;
  std::string key;
  AppendNumber(query.items.size(), 4, &key);
  AppendNumber(bytes, 4, &key);
  if (!query.empty()) AppendSortKey(query, query.root(), &key);
  return key;
}

// It uses the table of the reflected CRC-32, but shifts the other way.
uint32_t ChecksumOf(absl::string_view bytes) {
  uint32_t sum = ~uint32_t{0};
  for (const char byte : bytes) {
    uint32_t entry = (sum >> 24) ^ static_cast<uint8_t>(byte);
    for (int bit = 0; bit < 8; ++bit) entry = (entry >> 1) ^ ((entry & 1) != 0 ? 0xEDB88320 : 0);
    sum = entry ^ (sum << 8);
  }
  return ~sum;
}

}  // namespace sql::search
