#include "sql/frame/shared/statement_cache.h"

#include "runtime/interrupt.h"
#include "runtime/status_macros.h"
#include "sql/syntax/parse.h"

namespace sql {
namespace {

constexpr size_t kTextsMax = 1000;
constexpr size_t kTextBytesMax = 16 << 10;
// The maximum number of plans per statement. Drivers declare different parameter types, and each
// combination needs its own plan.
constexpr size_t kPlansMax = 4;
// A longer text may take a millisecond to parse.
constexpr size_t kQuickText = 2 << 10;

absl::StatusOr<std::vector<syntax::Statement>> ParseBesideLoop(const std::string& text) {
  const runtime::SelfContained parsing;
  if (text.size() > kQuickText) parsing.LeaveLoop();
  return syntax::Parse(text);
}

}  // namespace

absl::StatusOr<PlannedPtr> ParsedStatement::Plan(const std::shared_ptr<const Catalog>& catalog,
                                                 const std::vector<Type>& parameters,
                                                 TableSizes* sizes, Isolation isolation) {
  if (sizes_version_ != sizes->version()) plans_.clear();
  sizes_version_ = sizes->version();
  for (const Made& made : plans_) {
    if (made.plan->catalog->version() != catalog->version()) break;
    if (made.parameters == parameters &&
        (!made.plan->writes || made.plan->isolation == isolation) &&
        made.plan->catalog->scope().database == catalog->scope().database &&
        made.plan->catalog->scope().date_order == catalog->scope().date_order &&
        made.plan->catalog->lookup_path() == catalog->lookup_path()) {
      return made.plan;
    }
  }
  ASSIGN_OR_RETURN(PlannedStatement planned,
                   PlanStatement(statement_, catalog, parameters, sizes, isolation));
  auto plan = std::make_shared<const PlannedStatement>(std::move(planned));
  if (!plan->stable) return plan;
  if (plans_.size() >= kPlansMax ||
      (!plans_.empty() && plans_.front().plan->catalog->version() != catalog->version())) {
    plans_.clear();
  }
  plans_.push_back({parameters, plan});
  return plan;
}

std::shared_ptr<const ParsedText> MakeParsedText(std::vector<syntax::Statement> statements) {
  auto parsed = std::make_shared<ParsedText>();
  for (syntax::Statement& statement : statements) {
    parsed->push_back(std::make_shared<ParsedStatement>(std::move(statement)));
  }
  return parsed;
}

absl::StatusOr<std::shared_ptr<const ParsedText>> StatementCache::Parse(const std::string& text) {
  if (const auto found = by_text_.find(text); found != by_text_.end()) {
    entries_.splice(entries_.begin(), entries_, found->second);
    return entries_.front().parsed;
  }
  ASSIGN_OR_RETURN(std::vector<syntax::Statement> statements, ParseBesideLoop(text));
  std::shared_ptr<const ParsedText> parsed = MakeParsedText(std::move(statements));
  // Another session may have parsed the same text meanwhile.
  if (text.size() > kTextBytesMax || by_text_.contains(text)) return parsed;
  if (entries_.size() >= kTextsMax) {
    by_text_.erase(entries_.back().text);
    entries_.pop_back();
  }
  entries_.push_front({text, parsed});
  by_text_.emplace(entries_.front().text, entries_.begin());
  return parsed;
}

}  // namespace sql
