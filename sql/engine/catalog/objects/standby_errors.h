// The errors with which a standby cluster refuses a statement (docs/operate/standby.md).
#ifndef SQL_ENGINE_CATALOG_OBJECTS_STANDBY_ERRORS_H_
#define SQL_ENGINE_CATALOG_OBJECTS_STANDBY_ERRORS_H_

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/types/error.h"

namespace sql {

// Returns 25006. `command` is a name such as "NOTIFY".
inline absl::Status RefusedOnStandby(absl::string_view command) {
  return SqlError({.sqlstate = sqlstate::kReadOnlyTransaction,
                   .message = absl::StrCat("cannot execute ", command, " during recovery"),
                   .detail = "This cluster is a standby."});
}

// Fails with 57P03 if the rows that go with this catalog are not complete (SB-COPY).
inline absl::Status CheckNotCopying(const Catalog& catalog) {
  if (catalog.standby_phase() != StandbyPhase::kCopying) return absl::OkStatus();
  return SqlError({.sqlstate = sqlstate::kCannotConnectNow,
                   .message = "the standby has not finished its first copy",
                   .hint = "The view isochron.standby shows its progress."});
}

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_OBJECTS_STANDBY_ERRORS_H_
