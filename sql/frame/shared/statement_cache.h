// StatementCache: parsed statements and their plans, keyed by text and shared by a loop's sessions.
//
// Parsing and planning often take longer than execution. A plan is rebuilt when an object that it
// uses changes or is shadowed (catalog_uses.h), or when its tables have new sizes or statistics. A
// statement may have several plans, for parameters that select few or many rows.
//
// Bounds:      the number and length of texts are limited, and the least recently used text is
//              evicted. A running statement keeps its entry's contents alive.
// Concurrency: one loop.
#ifndef SQL_FRAME_SHARED_STATEMENT_CACHE_H_
#define SQL_FRAME_SHARED_STATEMENT_CACHE_H_

#include <cstddef>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/statusor.h"
#include "sql/plan/planner.h"
#include "sql/syntax/fingerprint.h"
#include "sql/syntax/statement.h"
#include "sql/types/type.h"

namespace sql {

using PlannedPtr = std::shared_ptr<const PlannedStatement>;
using UsedSizes = std::map<TableId, std::pair<std::optional<double>, StatisticsPtr>>;

// A parsed statement with its cached plans.
class ParsedStatement {
 public:
  explicit ParsedStatement(syntax::Statement statement,
                           std::shared_ptr<const std::string> source = nullptr);
  ParsedStatement(const ParsedStatement&) = delete;
  ParsedStatement& operator=(const ParsedStatement&) = delete;

  const syntax::Statement& statement() const { return statement_; }
  // The whole text that has the statement. Null for a statement in the body of a routine.
  const std::string* source() const { return source_.get(); }
  const syntax::Fingerprint& fingerprint() const { return fingerprint_; }
  // If this is false, the statement names no view of schema isochron and no pg_stat view.
  bool may_name_monitoring_view() const { return may_name_monitoring_view_; }
  // Whether texts that have this statement as their template are better planned as they are.
  bool needs_constants() const { return needs_constants_; }
  void set_needs_constants() { needs_constants_ = true; }

  // Like PlanStatement(), but reuses a cached plan if possible.
  absl::StatusOr<PlannedPtr> Plan(const std::shared_ptr<const Catalog>& catalog,
                                  const std::vector<Type>& parameters, TableSizes* sizes,
                                  Isolation isolation = Isolation::kSerializable,
                                  const Evaluation& run = {});

 private:
  struct Made {
    std::vector<Type> parameters;  // The types as the client declared them.
    PlannedPtr plan;
    std::shared_ptr<const CatalogUses> uses;
    uint64_t checked_version = 0;  // The last catalog in which `uses` were found to hold.
    UsedSizes sizes;
  };

  // Returns the cached plans that are correct for these arguments.
  absl::InlinedVector<PlannedPtr, 2> ValidPlans(const Catalog& catalog,
                                                const std::vector<Type>& parameters,
                                                Isolation isolation);

  const syntax::Statement statement_;
  const syntax::Fingerprint fingerprint_;
  const bool may_name_monitoring_view_;
  bool needs_constants_ = false;
  std::vector<Made> plans_;
  uint64_t sizes_version_ = 0;  // When the plans' sizes were last checked.
  const std::shared_ptr<const std::string> source_;
};
using ParsedStatementPtr = std::shared_ptr<ParsedStatement>;
using ParsedText = std::vector<ParsedStatementPtr>;
std::shared_ptr<const ParsedText> MakeParsedText(std::vector<syntax::Statement> statements,
                                                 const std::string* source = nullptr);

class StatementCache {
 public:
  absl::StatusOr<std::shared_ptr<const ParsedText>> Parse(const std::string& text);
  // These keep statements that do not come from one text, such as the body of a routine. The key
  // must start with a zero byte, which no text has. Find() returns null for an unknown key.
  std::shared_ptr<const ParsedText> Find(const std::string& key);
  void Keep(const std::string& key, std::shared_ptr<const ParsedText> parsed);

 private:
  struct Entry {
    std::string text;
    std::shared_ptr<const ParsedText> parsed;
  };

  std::list<Entry> entries_;  // The most recently used entry is first.
  // Never iterated, so its order cannot affect determinism.
  std::unordered_map<std::string_view, std::list<Entry>::iterator> by_text_;
};

}  // namespace sql

#endif  // SQL_FRAME_SHARED_STATEMENT_CACHE_H_
