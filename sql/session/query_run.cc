#include "sql/session/query_run.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"

namespace sql {

QueryRun::QueryRun(PlannedPtr plan, RowAccess* rows, const QueryEnvironment& environment,
                   Row parameters)
    : plan_(std::move(plan)),
      memory_(environment.memory),
      context_{.rows = rows,
               .views = environment.views,
               .session = environment.facts,
               .parameters = std::move(parameters),
               .memory = &memory_} {}

absl::Status QueryRun::Open(std::unique_ptr<Cursor> source) {
  if (source != nullptr) {
    ASSIGN_OR_RETURN(cursor_, OpenCopyFrom(*plan_, std::move(source), &context_));
  } else {
    ASSIGN_OR_RETURN(cursor_, sql::Open(*plan_, &context_));
  }
  return absl::OkStatus();
}

void QueryRun::Measure() {
  figures_.resize(plan_->steps);
  context_.figures = &figures_;
}

std::string QueryRun::Tag(uint64_t rows_given) const {
  switch (plan_->kind) {
    case PlannedStatement::Kind::kInsert:
      return absl::StrCat("INSERT 0 ", rows_changed());
    case PlannedStatement::Kind::kUpdate:
      return absl::StrCat("UPDATE ", rows_changed());
    case PlannedStatement::Kind::kDelete:
      return absl::StrCat("DELETE ", rows_changed());
    case PlannedStatement::Kind::kSelect:
      break;
  }
  return absl::StrCat("SELECT ", rows_given);
}

}  // namespace sql
