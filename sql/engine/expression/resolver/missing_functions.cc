#include "sql/engine/expression/resolver/missing_functions.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_split.h"

namespace sql {
namespace {

constexpr char kMissingFunctions[] =
    // PostgreSQL also refuses this one in a database whose encoding is UTF8.
    "to_ascii "
    // These functions of pgstattuple, amcheck and pg_prewarm concern PostgreSQL's pages.
    "pgstatindex pgstatginindex pgstathashindex verify_heapam autoprewarm_dump_now "
    "autoprewarm_start_worker "
    // These concern the log and the pages of a single PostgreSQL server.
    "pg_stat_get_recovery_prefetch currtid2 "
    // Its twenty numbers are PostgreSQL's internal form of the views pg_stat_progress_*.
    "pg_stat_get_progress_info";

}  // namespace

bool IsMissingFunction(absl::string_view name) {
  return absl::c_linear_search(absl::StrSplit(kMissingFunctions, ' '), name);
}

}  // namespace sql
