// CatalogNames: converts between oids and names for regclass and the other object identifier types,
// using the running statement's catalog.
#ifndef SQL_ENGINE_FRAME_CATALOG_NAMES_H_
#define SQL_ENGINE_FRAME_CATALOG_NAMES_H_

#include <cstdint>
#include <string>

#include "runtime/base/status_macros.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/registered.h"
#include "sql/engine/types/format.h"

namespace sql {

class CatalogNames final : public ObjectNames {
 public:
  // `session` supplies the catalog and must outlive this object.
  explicit CatalogNames(const SessionFacts* session) : session_(session) {}

  std::string NameOf(TypeId registered, uint32_t oid) const override {
    return WriteRegistered(registered, oid, Evaluation{.session = session_});
  }
  absl::StatusOr<uint32_t> OidOf(TypeId registered, absl::string_view name) const override {
    ASSIGN_OR_RETURN(const int64_t oid, ReadRegistered(registered, name, {.session = session_}));
    return static_cast<uint32_t>(oid);
  }

 private:
  const SessionFacts* const session_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_CATALOG_NAMES_H_
