#include "sql/engine/frame/shared/statement_cache.h"

#include <algorithm>
#include <atomic>
#include <functional>
#include <variant>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "runtime/admission/memory_gauge.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/heap_limit.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/row_addresses.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/plan/rewrites.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"

namespace sql {
namespace {

constexpr size_t kTextsMax = 1000;
constexpr size_t kTextBytesMax = 16 << 10;
// Trees and plans may take fifty times the size of their text.
constexpr size_t kAllTextBytesMaxIfTight = 256 << 10;
// The maximum number of plans per statement. Drivers declare different parameter types, and each
// combination needs its own plan. So do values that select very different numbers of rows, or that
// switch conditions on and off.
constexpr size_t kPlansMax = 8;
constexpr size_t kSeenMax = 16 * kTextsMax;
constexpr size_t kStampsMax = 32;
// A longer text may take a millisecond to parse.
constexpr size_t kQuickText = 2 << 10;

absl::StatusOr<std::vector<syntax::Statement>> ParseBesideLoop(const std::string& text) {
  const runtime::SelfContained parsing;
  if (text.size() > kQuickText) parsing.LeaveLoop();
  return syntax::Parse(text);
}

// Records the row counts that a plan is based on.
class RecordingSizes final : public TableSizes {
 public:
  explicit RecordingSizes(TableSizes* sizes) : sizes_(*sizes) {}

  std::optional<double> RowsOf(TableId table) override { return Use(table).first; }
  StatisticsPtr StatisticsOf(TableId table) override { return Use(table).second; }
  uint64_t version() override { return sizes_.version(); }
  UsedSizes Take() { return std::move(used_); }

 private:
  const UsedSizes::mapped_type& Use(TableId table) {
    return used_.try_emplace(table, sizes_.RowsOf(table), sizes_.StatisticsOf(table)).first->second;
  }

  TableSizes& sizes_;
  UsedSizes used_;
};

bool ReadNamesAlike(const Catalog& a, const Catalog& b) {
  return a.scope().database == b.scope().database && a.scope().date_order == b.scope().date_order &&
         a.lookup_path() == b.lookup_path() && a.scope().transition == b.scope().transition &&
         a.search_path() == b.search_path() &&
         ((a.scope().user == b.scope().user && a.scope().author == b.scope().author) ||
          NamesakesOf(a) == NamesakesOf(b));
}

// Prepares a plan for the cache. Returns null, and leaves it alone, if it is large and the large
// plans of this process have taken their share of the memory, or the node has none to spare.
PlannedPtr SharedIfRoom(PlannedStatement* plan, int64_t bytes) {
  constexpr int64_t kLargePlanBytes = 1 << 20;
  constexpr int64_t kLargePlansBytesMax = 128 << 20;
  static constinit std::atomic<int64_t> large_plans_bytes = 0;
  constexpr int64_t kPlanBytesMaxIfFull = 64 << 10;
  if (bytes > kPlanBytesMaxIfFull &&
      runtime::LastMemoryPressure() >= runtime::MemoryPressure::kFull)
    return nullptr;
  if (bytes < kLargePlanBytes) return std::make_shared<const PlannedStatement>(std::move(*plan));
  if (large_plans_bytes + bytes > kLargePlansBytesMax) return nullptr;
  large_plans_bytes += bytes;
  return {new PlannedStatement(std::move(*plan)), [bytes](const PlannedStatement* unused) {
            large_plans_bytes -= bytes;
            delete unused;
          }};
}

bool MayNameMonitoringView(const std::string& text) {
  const std::string lower = absl::AsciiStrToLower(text);
  return absl::StrContains(lower, "isochron") || absl::StrContains(lower, "pg_stat_");
}

size_t HashOfText(const std::string& text) { return std::hash<std::string>()(text); }
size_t HashOfMisfit(const std::string& text) { return ~HashOfText(text); }

bool MayBeTemplate(const syntax::Statement& statement) {
  return syntax::IsQuery(statement) && statement.names_with_database.empty() &&
         !statement.current_of;
}

// Whether the plan is right for the literals, and right and good for the values of `run`. Either
// may be null. If it is, `literals` become its parameters.
bool PlanSuits(const PlannedStatement& plan, const Evaluation* run, Row* literals) {
  const size_t written = literals != nullptr ? literals->size() : 0;
  const auto passes = [literals](const LiteralStep& step) { return step(literals); };
  const auto holds = [run](const Assumption& assumption) {
    return Guarded([&] { return absl::StatusOr<bool>(assumption.HoldsIn(*run)); }).value_or(true);
  };
  const auto is_true = [&plan, run](const Premise& premise) {
    return premise.StandingWith(plan.parameters, run->parameters) == premise.standing;
  };
  const auto is_right = [&] {
    return absl::StatusOr<bool>(std::ranges::all_of(plan.literal_steps, passes) &&
                                (run == nullptr || std::ranges::all_of(plan.premises, is_true)));
  };
  const bool is_general = plan.literal_steps.empty() && plan.premises.empty();
  if ((is_general || Guarded(is_right).value_or(false)) &&
      (run == nullptr || std::ranges::all_of(plan.assumptions, holds))) {
    return true;
  }
  if (literals != nullptr) literals->resize(written);
  return false;
}

}  // namespace

ParsedStatement::ParsedStatement(syntax::Statement statement, syntax::TemplateSample sample)
    : ParsedStatement(std::move(statement)) {
  sample_ = std::move(sample);
  statement_.text = fingerprint_.text;
}

ParsedStatement::ParsedStatement(syntax::Statement statement,
                                 std::shared_ptr<const std::string> source)
    : statement_(std::move(statement)),
      fingerprint_(syntax::FingerprintOf(statement_.text, statement_.parameters)),
      may_name_monitoring_view_(MayNameMonitoringView(fingerprint_.text)),
      source_(std::move(source)) {}

const syntax::Statement& ParsedStatement::planned() const {
  if (const auto* const prepare = std::get_if<syntax::Prepare>(&statement_.node))
    return *prepare->statement;
  const auto* const execute = std::get_if<syntax::Execute>(&statement_.node);
  return execute != nullptr && execute->arguments != nullptr ? *execute->arguments : statement_;
}

absl::InlinedVector<PlannedPtr, 2> ParsedStatement::ValidPlans(const Catalog& catalog,
                                                               const std::vector<Type>& parameters,
                                                               Isolation isolation) {
  absl::InlinedVector<PlannedPtr, 2> valid;
  for (auto made = plans_.begin(); made != plans_.end();) {
    const PlannedStatement& plan = *made->plan;
    if (made->parameters != parameters || !plan.SuitsLevel(isolation) ||
        !ReadNamesAlike(*plan.catalog, catalog) ||
        (plan.for_one_user && plan.catalog->scope().user != catalog.scope().user)) {
      ++made;
    } else if (made->checked_version == catalog.version() ||
               made->uses->HoldIn(catalog, *plan.catalog, plan.writes)) {
      made->checked_version = catalog.version();
      valid.push_back((made++)->plan);
    } else {
      made = plans_.erase(made);
    }
  }
  return valid;
}

absl::StatusOr<PlannedPtr> ParsedStatement::Plan(const std::shared_ptr<const Catalog>& catalog,
                                                 const std::vector<Type>& parameters,
                                                 TableSizes* sizes, Isolation isolation,
                                                 const Evaluation& run, Row* literals) {
  const auto plan_with = [&](std::shared_ptr<const Catalog> objects, TableSizes* estimates) {
    return literals != nullptr ? PlanTemplate(statement_, std::move(objects), literals, estimates,
                                              isolation, run.session)
                               : PlanStatement(planned(), std::move(objects), parameters, estimates,
                                               isolation, run);
  };
  // The cache holds only plans that were made with all rewrites, and with the usual ctid.
  if (!DisabledRewrites(run.session).empty() || !sizes->AllowsSecondaryIndexes() ||
      ServesPostgresFdw(run.session)) {
    ASSIGN_OR_RETURN(PlannedStatement planned, plan_with(catalog, sizes));
    return std::make_shared<const PlannedStatement>(std::move(planned));
  }
  if (const uint64_t version = sizes->version(); version != sizes_version_) {
    sizes_version_ = version;
    const auto resized = [sizes](const auto& used) {
      return std::pair(sizes->RowsOf(used.first), sizes->StatisticsOf(used.first)) != used.second;
    };
    std::erase_if(plans_,
                  [&](const Made& made) { return std::ranges::any_of(made.sizes, resized); });
  }
  for (PlannedPtr& plan : ValidPlans(*catalog, parameters, isolation)) {
    if (PlanSuits(*plan, &run, literals)) return std::move(plan);
  }
  const int64_t heap_before = runtime::ThreadHeapBytes();
  RecordingSizes recording(sizes);
  auto uses = std::make_shared<CatalogUses>();
  ASSIGN_OR_RETURN(PlannedStatement planned,
                   plan_with(Catalog::Recording(catalog, uses), &recording));
  uses->Close();
  PlannedPtr plan = SharedIfRoom(&planned, runtime::ThreadHeapBytes() - heap_before);
  if (plan == nullptr) return std::make_shared<const PlannedStatement>(std::move(planned));
  if (plans_.size() >= kPlansMax) {
    plans_.erase(plans_.begin());
    ++displaced_plans_;
  }
  plans_.push_back({parameters, plan, std::move(uses), catalog->version(), recording.Take()});
  return plan;
}

void ParsedStatement::NoteChecked(const PlannedPtr& plan, uint64_t stamp) {
  const auto made = std::ranges::find(plans_, plan, &Made::plan);
  if (made != plans_.end() && stamp != 0) made->stamp = stamp;
}

PlannedPtr ParsedStatement::CheckedPlan(uint64_t stamp, const std::vector<Type>& parameters,
                                        Isolation isolation, const Evaluation* run, Row* literals) {
  // Other sessions may change the list while a long step of PlanSuits() yields.
  for (size_t i = 0; stamp != 0 && i < plans_.size(); ++i) {
    const Made& made = plans_[i];
    if (made.stamp != stamp || made.parameters != parameters) continue;
    // Costs do not change the description of a query.
    if ((run != nullptr || made.plan->writes) && !made.plan->SuitsLevel(isolation)) continue;
    if (PlannedPtr plan = made.plan; PlanSuits(*plan, run, literals)) return plan;
  }
  return nullptr;
}

std::shared_ptr<const ParsedText> MakeParsedText(std::vector<syntax::Statement> statements,
                                                 const std::string* source) {
  const auto shared = source != nullptr ? std::make_shared<const std::string>(*source) : nullptr;
  auto parsed = std::make_shared<ParsedText>();
  for (syntax::Statement& statement : statements) {
    parsed->push_back(std::make_shared<ParsedStatement>(std::move(statement), shared));
  }
  return parsed;
}

absl::Status WrittenText::WithOwnPosition(absl::Status error) const {
  const ErrorReport report = ReportOf(error);
  if (own != nullptr || report.position < 0 || !report.query.empty()) return error;
  return MovedTo(shared->sample().PositionIn(literals, report.position), std::move(error));
}

absl::StatusOr<std::shared_ptr<const ParsedText>> StatementCache::Parse(const std::string& text) {
  if (text.find('\0') == std::string::npos) {
    if (std::shared_ptr<const ParsedText> known = Find(text)) return known;
  }
  ASSIGN_OR_RETURN(std::shared_ptr<const ParsedText> parsed, ParseAnew(text));
  Keep(text, parsed);
  return parsed;
}

absl::StatusOr<std::shared_ptr<const ParsedText>> StatementCache::ParseAnew(
    const std::string& text) {
  ++counts_.parses;
  ASSIGN_OR_RETURN(std::vector<syntax::Statement> statements, ParseBesideLoop(text));
  return MakeParsedText(std::move(statements), &text);
}

std::shared_ptr<const ParsedText> StatementCache::MakeTemplate(const std::string& text,
                                                               const syntax::TextTemplate& made) {
  ++counts_.parses;
  syntax::TemplateSample sample;
  std::optional<syntax::Statement> statement;
  {
    const runtime::SelfContained parsing;
    if (text.size() > kQuickText) parsing.LeaveLoop();
    statement = sample.Parse(text, made);
  }
  auto parsed = std::make_shared<ParsedText>();
  if (statement && MayBeTemplate(*statement))
    parsed->push_back(std::make_shared<ParsedStatement>(*std::move(statement), std::move(sample)));
  // An interrupt says nothing about the text.
  if (!runtime::Interrupted()) Keep(made.key, parsed);
  return parsed;
}

absl::StatusOr<ClientText> StatementCache::Read(const std::string& text) {
  // All keys but the texts have a zero byte, and the parser refuses a text that has one.
  if (text.find('\0') == std::string::npos) {
    if (std::shared_ptr<const ParsedText> known = Find(text)) return ClientText{std::move(known)};
  }
  std::optional<syntax::TextTemplate> made = syntax::TemplateOf(text);
  if (made && made->key.size() > kTextBytesMax) made.reset();
  std::shared_ptr<const ParsedText> shared = made ? Find(made->key) : nullptr;
  // A text that comes again before any other with its key needs no template.
  if (made && shared == nullptr && !seen_.contains(HashOfText(text)) &&
      NoteSeen(HashOfText(made->key))) {
    shared = MakeTemplate(text, *made);
  }
  const bool is_misfit = has_misfits_ && seen_.contains(HashOfMisfit(text));
  if (shared != nullptr && !shared->empty() && !shared->front()->needs_constants() &&
      shared->front()->sample().Fits(text, *made) && (!is_misfit || text.size() > kTextBytesMax)) {
    auto written =
        std::make_shared<WrittenText>(WrittenText{text, *std::move(made), shared->front(), this});
    return ClientText{std::move(shared), std::move(written)};
  }
  ASSIGN_OR_RETURN(std::shared_ptr<const ParsedText> parsed, ParseAnew(text));
  if (is_misfit || NoteSeen(HashOfText(text))) Keep(text, parsed);
  return ClientText{std::move(parsed)};
}

absl::Status StatementCache::LeaveTemplate(WrittenText* written) {
  ASSIGN_OR_RETURN(const std::shared_ptr<const ParsedText> parsed, ParseAnew(written->text));
  if (parsed->size() != 1) return InternalError("a template stands for several statements");
  written->own = parsed->front();
  return absl::OkStatus();
}

void StatementCache::NoteMisfit(const std::string& text) {
  NoteSeen(HashOfMisfit(text));
  has_misfits_ = true;
}

bool StatementCache::NoteSeen(size_t hash) {
  if (seen_.size() >= kSeenMax) {
    seen_.clear();
    has_misfits_ = false;
  }
  return !seen_.insert(hash).second;
}

uint64_t StatementCache::StampFor(const std::shared_ptr<const Catalog>& catalog,
                                  uint64_t sizes_version, bool row_security) {
  for (const Stamp& stamp : stamps_) {
    if (stamp.sizes_version == sizes_version && stamp.row_security == row_security &&
        stamp.catalog.lock() == catalog) {
      return stamp.number;
    }
  }
  const uint64_t number = stamps_.empty() ? 1 : stamps_.front().number + 1;
  if (stamps_.size() >= kStampsMax) stamps_.pop_back();
  stamps_.push_front({catalog, sizes_version, row_security, number});
  return number;
}

std::shared_ptr<const ParsedText> StatementCache::Find(const std::string& key) {
  const auto found = by_text_.find(key);
  if (found == by_text_.end()) return nullptr;
  entries_.splice(entries_.begin(), entries_, found->second);
  return entries_.front().parsed;
}

void StatementCache::Keep(const std::string& key, std::shared_ptr<const ParsedText> parsed) {
  // Another session may have parsed the same text meanwhile.
  if (key.size() > kTextBytesMax || by_text_.contains(key)) return;
  size_t bytes = 0;
  if (runtime::IsMemoryTight()) {
    for (const Entry& entry : entries_) bytes += entry.text.size();
  }
  while (entries_.size() >= kTextsMax || bytes > kAllTextBytesMaxIfTight) {
    bytes -= std::min(bytes, entries_.back().text.size());
    by_text_.erase(entries_.back().text);
    entries_.pop_back();
  }
  entries_.push_front({key, std::move(parsed)});
  by_text_.emplace(entries_.front().text, entries_.begin());
}

}  // namespace sql
