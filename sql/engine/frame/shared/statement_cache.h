// StatementCache: parsed statements and their plans, keyed by text and shared by a loop's sessions.
//
// Parsing and planning often take longer than execution. A plan is rebuilt when an object that it
// uses changes or is shadowed (catalog_uses.h), or when its tables have new sizes or statistics. A
// statement may have several plans, for parameters that select few or many rows, or that decide a
// condition (plan/premises.h).
//
// Texts that differ only in their literals share a template (syntax/text_template.h), whose plans
// each say which literals they suit (expression/literals.h). A client's text or template is kept
// only when it comes a second time, so texts that never return displace nothing.
//
// Bounds:      the number and length of texts are limited, and the least recently used text is
//              evicted. A running statement keeps its entry's contents alive.
// Concurrency: one loop.
#ifndef SQL_ENGINE_FRAME_SHARED_STATEMENT_CACHE_H_
#define SQL_ENGINE_FRAME_SHARED_STATEMENT_CACHE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/plan/planner.h"
#include "sql/engine/syntax/scanning/fingerprint.h"
#include "sql/engine/syntax/scanning/text_template.h"
#include "sql/engine/syntax/trees/statement.h"
#include "sql/engine/types/type.h"

namespace sql {

using PlannedPtr = std::shared_ptr<const PlannedStatement>;
using UsedSizes = std::map<TableId, std::pair<std::optional<double>, StatisticsPtr>>;

// A parsed statement with its cached plans.
class ParsedStatement {
 public:
  explicit ParsedStatement(syntax::Statement statement,
                           std::shared_ptr<const std::string> source = nullptr);
  // Makes a template. The text of its statement is that of its fingerprint, which has no literals.
  ParsedStatement(syntax::Statement statement, syntax::TemplateSample sample);
  ParsedStatement(const ParsedStatement&) = delete;
  ParsedStatement& operator=(const ParsedStatement&) = delete;

  const syntax::Statement& statement() const { return statement_; }
  // What Plan() plans. It is the statement itself, but for PREPARE the statement that it prepares,
  // and for EXECUTE the query that computes its arguments.
  const syntax::Statement& planned() const;
  // The whole text that has the statement. Null for a statement in the body of a routine.
  const std::string* source() const { return source_.get(); }
  const syntax::Fingerprint& fingerprint() const { return fingerprint_; }
  // If this is false, the statement names no view of schema isochron and no pg_stat view.
  bool may_name_monitoring_view() const { return may_name_monitoring_view_; }
  const syntax::TemplateSample& sample() const { return sample_; }
  // Whether texts that have this statement as their template must be planned as they are.
  bool needs_constants() const { return needs_constants_; }
  void set_needs_constants() { needs_constants_ = true; }

  // The number of plans that had to make room for others.
  uint64_t displaced_plans() const { return displaced_plans_; }

  // Like PlanStatement(), but reuses a cached plan if possible. A template needs `literals`, to
  // which this appends the plan's other parameters.
  absl::StatusOr<PlannedPtr> Plan(const std::shared_ptr<const Catalog>& catalog,
                                  const std::vector<Type>& parameters, TableSizes* sizes,
                                  Isolation isolation = Isolation::kSerializable,
                                  const Evaluation& run = {}, Row* literals = nullptr);
  // Records that a result of Plan() has passed all checks under this stamp (frame/validity.h).
  void NoteChecked(const PlannedPtr& plan, uint64_t stamp);
  // Like Plan(), but returns only a plan that was checked under `stamp`, or else null. If `run` is
  // null, the plan only describes the statement, and must not run.
  PlannedPtr CheckedPlan(uint64_t stamp, const std::vector<Type>& parameters, Isolation isolation,
                         const Evaluation* run, Row* literals);

 private:
  struct Made {
    std::vector<Type> parameters;  // The types as the client declared them.
    PlannedPtr plan;
    std::shared_ptr<const CatalogUses> uses;
    uint64_t checked_version = 0;  // The last catalog in which `uses` were found to hold.
    UsedSizes sizes;
    uint64_t stamp = 0;
  };

  // Returns the cached plans that are correct for these arguments.
  absl::InlinedVector<PlannedPtr, 2> ValidPlans(const Catalog& catalog,
                                                const std::vector<Type>& parameters,
                                                Isolation isolation);

  syntax::Statement statement_;
  const syntax::Fingerprint fingerprint_;
  const bool may_name_monitoring_view_;
  syntax::TemplateSample sample_;
  bool needs_constants_ = false;
  std::vector<Made> plans_;
  uint64_t displaced_plans_ = 0;
  uint64_t sizes_version_ = 0;  // When the plans' sizes were last checked.
  const std::shared_ptr<const std::string> source_;
};
using ParsedStatementPtr = std::shared_ptr<ParsedStatement>;
using ParsedText = std::vector<ParsedStatementPtr>;
std::shared_ptr<const ParsedText> MakeParsedText(std::vector<syntax::Statement> statements,
                                                 const std::string* source = nullptr);

class StatementCache;

// A text that runs through its template.
struct WrittenText {
  std::string text;
  syntax::TextTemplate literals;
  ParsedStatementPtr shared;  // The template.
  StatementCache* cache = nullptr;
  ParsedStatementPtr own = {};  // The text's own tree, once the template has failed it.

  // Moves the position in the error of a run from the template's sample to this text.
  absl::Status WithOwnPosition(absl::Status error) const;
};

struct ClientText {
  std::shared_ptr<const ParsedText> parsed;
  std::shared_ptr<WrittenText> written = {};  // Null unless `parsed` is a template.
};

class StatementCache {
 public:
  // The work that the cache has not saved.
  struct Counts {
    uint64_t parses = 0;
    uint64_t checks = 0;      // How often a statement was planned, or checked against the catalog.
    uint64_t executions = 0;  // How often a run found no cursors that an earlier one had left.
  };

  // Keeps the text at once, and uses no template.
  absl::StatusOr<std::shared_ptr<const ParsedText>> Parse(const std::string& text);
  // For a text that may never come again.
  absl::StatusOr<ClientText> Read(const std::string& text);
  // Parses the text itself, and sets `own`.
  absl::Status LeaveTemplate(WrittenText* written);
  // Says that the template has served this text badly. If the text comes again, it is kept.
  void NoteMisfit(const std::string& text);

  // These keep statements that do not come from one text, such as the body of a routine. The key
  // must start with a zero byte, which no text has. Find() returns null for an unknown key.
  std::shared_ptr<const ParsedText> Find(const std::string& key);
  void Keep(const std::string& key, std::shared_ptr<const ParsedText> parsed);

  // Returns a number that is not 0, and that no call with other arguments returns. `catalog` has a
  // session's scope.
  uint64_t StampFor(const std::shared_ptr<const Catalog>& catalog, uint64_t sizes_version,
                    bool row_security);
  Counts& counts() { return counts_; }

 private:
  struct Stamp {
    std::weak_ptr<const Catalog> catalog;
    uint64_t sizes_version = 0;
    bool row_security = false;
    uint64_t number = 0;
  };
  struct Entry {
    std::string text;
    std::shared_ptr<const ParsedText> parsed;
  };

  absl::StatusOr<std::shared_ptr<const ParsedText>> ParseAnew(const std::string& text);
  // Returns an empty text if texts with this key can have no template.
  std::shared_ptr<const ParsedText> MakeTemplate(const std::string& text,
                                                 const syntax::TextTemplate& made);
  // Returns whether the hash was noted before.
  bool NoteSeen(size_t hash);

  std::list<Entry> entries_;  // The most recently used entry is first.
  // Never iterated, so its order cannot affect determinism.
  absl::flat_hash_map<absl::string_view, std::list<Entry>::iterator> by_text_;
  absl::flat_hash_set<size_t> seen_;  // Hashes of recent texts and keys. Never iterated either.
  bool has_misfits_ = false;          // Whether `seen_` has the hash of a misfit.
  std::deque<Stamp> stamps_;          // The newest is first.
  Counts counts_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SHARED_STATEMENT_CACHE_H_
