#include "tests/sql/expression/sql_reader.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "runtime/base/check.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/modifier.h"
#include "sql/engine/views/catalog_builtins.h"

namespace sql {
namespace {

using Bound = absl::StatusOr<ExpressionPtr>;

// How tightly operators bind, in PostgreSQL's order.
enum Binding {
  kLoosest,
  kOr,
  kAnd,
  kNot,
  kIs,
  kComparison,
  kIn,
  kOther,
  kSum,
  kProduct,
  kPower,
  kSign
};

Binding BindingOf(absl::string_view op) {
  constexpr std::array<absl::string_view, 6> kComparisons = {"=", "<", ">", "<=", ">=", "<>"};
  if (std::find(kComparisons.begin(), kComparisons.end(), op) != kComparisons.end()) {
    return kComparison;
  }
  if (op == "+" || op == "-") return kSum;
  if (op == "*" || op == "/" || op == "%") return kProduct;
  return op == "^" ? kPower : kOther;
}

class Reader {
 public:
  Reader(absl::string_view text, Resolver* resolver)
      : text_(text), rest_(text), resolver_(*resolver) {}

  Bound Run() {
    Bound result = Read(kLoosest);
    CHECK(!result.ok() || (Word().empty() && rest_.empty())) << "cannot read on at: " << rest_;
    return result;
  }

 private:
  // --- Tokens ---

  void SkipBlanks() { rest_ = absl::StripLeadingAsciiWhitespace(rest_); }
  int position() const { return static_cast<int>(rest_.data() - text_.data()); }

  bool Take(absl::string_view sign) {
    SkipBlanks();
    return absl::ConsumePrefix(&rest_, sign);
  }
  void Expect(absl::string_view sign) { CHECK(Take(sign)) << sign << " expected at: " << rest_; }

  absl::string_view Word() {
    SkipBlanks();
    const auto* const end = std::find_if_not(rest_.begin(), rest_.end(), [](char c) {
      return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_';
    });
    return rest_.substr(0, static_cast<size_t>(end - rest_.begin()));
  }
  bool TakeWord(absl::string_view word) {
    if (!absl::EqualsIgnoreCase(Word(), word)) return false;
    rest_.remove_prefix(word.size());
    return true;
  }
  absl::string_view Operator() {
    SkipBlanks();
    size_t size = std::min(rest_.find_first_not_of("+-*/<>=~!@#%^&|"), rest_.size());
    // A trailing + or - is a sign, unless the operator contains one of ~!@#%^&|.
    while (size > 1 && (rest_[size - 1] == '-' || rest_[size - 1] == '+') &&
           rest_.substr(0, size).find_first_of("~!@#%^&|") == absl::string_view::npos) {
      --size;
    }
    return rest_.substr(0, size);
  }

  // --- Expressions ---

  Bound Read(int outer) {
    ASSIGN_OR_RETURN(ExpressionPtr left, ReadPrefix());
    while (true) {
      SkipBlanks();
      const int at = position();
      if (outer < kOr && TakeWord("or")) {
        ASSIGN_OR_RETURN(ExpressionPtr right, Read(kOr));
        left = MakeExpression(kBooleanType, OrExpression{{left, right}});
      } else if (outer < kAnd && TakeWord("and")) {
        ASSIGN_OR_RETURN(ExpressionPtr right, Read(kAnd));
        left = MakeAnd({left, right});
      } else if (outer < kIs && TakeWord("is")) {
        const bool negated = TakeWord("not");
        CHECK(TakeWord("null"));
        left = MakeExpression(kBooleanType, IsNullExpression{left});
        if (negated) left = MakeExpression(kBooleanType, NotExpression{left});
      } else if (outer < kIn && TakeWord("in")) {
        Expect("(");
        ASSIGN_OR_RETURN(std::vector<ExpressionPtr> values, ReadList(")"));
        ASSIGN_OR_RETURN(left, resolver_.MakeIn(left, std::move(values), at));
      } else if (outer < kIn && TakeWord("like")) {
        ASSIGN_OR_RETURN(ExpressionPtr right, Read(kIn));
        ASSIGN_OR_RETURN(left, resolver_.MakeOperator("~~", {left, right}, at));
      } else {
        const absl::string_view name = Operator();
        if (name.empty() || BindingOf(name) <= outer) return left;
        rest_.remove_prefix(name.size());
        ASSIGN_OR_RETURN(left, ReadRight(std::move(left), name, at));
      }
    }
  }

  Bound ReadRight(ExpressionPtr left, absl::string_view name, int at) {
    const bool all = TakeWord("all");
    if (all || TakeWord("any")) {
      Expect("(");
      ASSIGN_OR_RETURN(ExpressionPtr array, Read(kLoosest));
      Expect(")");
      return resolver_.MakeArrayComparison(name, all, std::move(left), std::move(array), at);
    }
    ASSIGN_OR_RETURN(ExpressionPtr right, Read(BindingOf(name)));
    return resolver_.MakeOperator(name, {std::move(left), std::move(right)}, at);
  }

  Bound ReadPrefix() {
    SkipBlanks();
    const int at = position();
    if (TakeWord("not")) {
      ASSIGN_OR_RETURN(ExpressionPtr term, Read(kNot));
      return MakeExpression(kBooleanType, NotExpression{term});
    }
    const absl::string_view name = Operator();
    if (name.empty()) return ReadCasts();
    if (name == "-" && rest_.size() > 1 && absl::ascii_isdigit(static_cast<uint8_t>(rest_[1]))) {
      return ReadCasts();  // A negative number is a literal of its own.
    }
    rest_.remove_prefix(name.size());
    ASSIGN_OR_RETURN(ExpressionPtr operand, Read(name == "-" || name == "+" ? kSign : kOther));
    return resolver_.MakeOperator(name, {std::move(operand)}, at);
  }

  Bound ReadCasts() {
    ASSIGN_OR_RETURN(ExpressionPtr value, ReadPrimary());
    while (true) {
      SkipBlanks();
      const int at = position();
      if (Take("::")) {
        ASSIGN_OR_RETURN(const Type type, ReadType());
        ASSIGN_OR_RETURN(value, resolver_.Cast(value, type, CastContext::kExplicit, at));
      } else if (Take("[")) {
        ASSIGN_OR_RETURN(ExpressionPtr index, Read(kLoosest));
        Expect("]");
        ASSIGN_OR_RETURN(value, resolver_.MakeOperator("[]", {value, index}, at));
      } else {
        return value;
      }
    }
  }

  absl::StatusOr<Type> ReadType() {
    const absl::string_view name = Word();
    const std::optional<TypeId> id =
        name == "char" ? TypeId::kBpchar : FindType(absl::AsciiStrToLower(name));
    CHECK(id) << "no type: " << rest_;
    rest_.remove_prefix(name.size());
    Type type{*id};
    if (Take("(")) {
      std::vector<int32_t> numbers;
      do {
        int32_t number = 0;
        CHECK(absl::SimpleAtoi(Word(), &number));
        rest_.remove_prefix(Word().size());
        numbers.push_back(number);
      } while (Take(","));
      Expect(")");
      ASSIGN_OR_RETURN(type.modifier, MakeModifier(*id, numbers));
    }
    type.array = Take("[]");
    return type;
  }

  absl::StatusOr<std::vector<ExpressionPtr>> ReadList(absl::string_view end) {
    std::vector<ExpressionPtr> list;
    if (Take(end)) return list;
    do {
      ASSIGN_OR_RETURN(ExpressionPtr value, Read(kLoosest));
      list.push_back(std::move(value));
    } while (Take(","));
    Expect(end);
    return list;
  }

  Bound ReadPrimary() {
    SkipBlanks();
    const int at = position();
    if (Take("(")) {
      ASSIGN_OR_RETURN(ExpressionPtr inner, Read(kLoosest));
      Expect(")");
      return inner;
    }
    if (Take("'")) return MakeExpression(kUnknownType, Constant{Datum(ReadQuoted())}, at);
    if (Take("$")) {
      int number = 0;
      CHECK(absl::SimpleAtoi(Word(), &number));
      rest_.remove_prefix(Word().size());
      return resolver_.Parameter(number, at);
    }
    if (absl::ascii_isdigit(static_cast<unsigned char>(rest_[0])) || rest_[0] == '-') {
      return ReadNumber(at);
    }
    return ReadNamed(at);
  }

  std::string ReadQuoted() {
    std::string text;
    while (true) {
      const size_t quote = rest_.find('\'');
      CHECK(quote != rest_.npos) << "no end of: " << rest_;
      absl::StrAppend(&text, rest_.substr(0, quote));
      rest_.remove_prefix(quote + 1);
      if (!absl::ConsumePrefix(&rest_, "'")) return text;
      text += '\'';
    }
  }

  Bound ReadNumber(int at) {
    size_t size = std::min(rest_.find_first_not_of("0123456789.e", 1), rest_.size());
    if (rest_[size - 1] == 'e') size = rest_.find_first_not_of("0123456789", size + 1);
    const std::string text(rest_.substr(0, size));
    rest_.remove_prefix(text.size());
    int64_t integer = 0;
    if (absl::SimpleAtoi(text, &integer)) {
      const bool small = integer >= INT32_MIN && integer <= INT32_MAX;
      return MakeExpression(small ? kIntegerType : kBigintType, Constant{Datum(integer)}, at);
    }
    ASSIGN_OR_RETURN(Datum number, FromText(kNumericType, text, FormatOptions()));
    return MakeExpression(kNumericType, Constant{std::move(number)}, at);
  }

  Bound ReadNamed(int at) {
    const std::string word = absl::AsciiStrToLower(Word());
    CHECK(!word.empty()) << "cannot read: " << rest_;
    if (TakeWord("null")) return MakeExpression(kUnknownType, Constant(), at);
    if (TakeWord("true")) return MakeConstant(kBooleanType, Datum(true));
    if (TakeWord("false")) return MakeConstant(kBooleanType, Datum(false));
    const absl::string_view behind = absl::StripLeadingAsciiWhitespace(rest_.substr(word.size()));
    if (absl::StartsWith(behind, "'")) {
      ASSIGN_OR_RETURN(const Type type, ReadType());
      SkipBlanks();
      const int literal = position();
      Expect("'");
      return resolver_.Cast(MakeExpression(kUnknownType, Constant{Datum(ReadQuoted())}, literal),
                            type, CastContext::kExplicit, at);
    }
    rest_.remove_prefix(word.size());
    if (word == "array") {
      Expect("[");
      ASSIGN_OR_RETURN(std::vector<ExpressionPtr> elements, ReadList("]"));
      return resolver_.MakeArray(std::move(elements), at);
    }
    Expect("(");
    ASSIGN_OR_RETURN(std::vector<ExpressionPtr> arguments, ReadList(")"));
    if (word == "coalesce") return resolver_.MakeCoalesce(std::move(arguments), at);
    return resolver_.MakeCall(word, std::move(arguments), at);
  }

  const absl::string_view text_;
  absl::string_view rest_;
  Resolver& resolver_;
};

std::vector<std::shared_ptr<const Table>> TestTables() {
  Table table;
  table.id = TableId(16384);
  table.name = "accounts";
  table.columns = {{.id = ColumnId(1), .name = "id", .type = kBigintType, .not_null = true},
                   {.id = ColumnId(2), .name = "owner", .type = kTextType},
                   {.id = ColumnId(3), .name = "balance", .type = kNumericType}};
  table.indexes = {{.id = IndexId(1),
                    .name = "accounts_pkey",
                    .unique = true,
                    .columns = {{.column = 0}},
                    .constraint = true},
                   {.id = IndexId(2),
                    .name = "by_owner",
                    .columns = {{.column = 1, .order = {.descending = true, .nulls_first = true}}},
                    .include = {2}}};
  table.checks = {{.name = "accounts_balance_check", .condition = {"balance >= 0"}}};
  return {std::make_shared<const Table>(std::move(table))};
}

}  // namespace

absl::StatusOr<ExpressionPtr> ReadSql(absl::string_view text, Resolver* resolver) {
  return Reader(text, resolver).Run();
}

TestSession::TestSession()
    : random_(std::make_unique<runtime::Random>(1)),
      catalog_(1, ObjectSet(TestTables()).WithBuiltins(&CatalogBuiltins())) {}
TestSession::~TestSession() = default;

runtime::Random& TestSession::random() const { return *random_; }

std::optional<std::string> TestSession::Setting(absl::string_view name) const {
  if (name == "search_path") return "\"$user\", public";
  if (name == "server_version") return "15.0";
  return std::nullopt;
}

std::string Answer(absl::string_view text, const TestSession& session) {
  ParameterTypes parameters;
  Resolver resolver(&parameters);
  const Evaluation in{.session = &session};
  const auto show = [&]() -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(ExpressionPtr expression, ReadSql(text, &resolver));
    ASSIGN_OR_RETURN(const Datum value, Evaluate(*expression, in));
    // Constant folding must not change the result.
    ASSIGN_OR_RETURN(const Datum folded, Evaluate(*Fold(expression), in));
    const Type& type = expression->type;
    if (value.is_null()) {
      CHECK(folded.is_null()) << text;
      return "NULL";
    }
    std::string shown = WriteText(type, value, in);
    CHECK(shown == WriteText(type, folded, in)) << text;
    return shown;
  };
  const absl::StatusOr<std::string> shown = show();
  if (shown.ok()) return *shown;
  const ErrorReport report = ReportOf(shown.status());
  return absl::StrCat(report.sqlstate, ": ", report.message);
}

std::string Answer(absl::string_view text) {
  static const TestSession* const session = new TestSession();
  return Answer(text, *session);
}

}  // namespace sql
