// Converts a table's Expiry to and from its record. Internal to this folder.
#ifndef SQL_ENGINE_CATALOG_RECORDS_EXPIRY_RECORDS_H_
#define SQL_ENGINE_CATALOG_RECORDS_EXPIRY_RECORDS_H_

#include "sql/engine/catalog/catalog.pb.h"
#include "sql/engine/catalog/objects/table.h"

namespace sql {

inline void EncodeExpiry(const Expiry& expiry, isochron::sql::Expiry* out) {
  out->set_column(expiry.column.value());
  out->set_after_months(expiry.after.months);
  out->set_after_days(expiry.after.days);
  out->set_after_microseconds(expiry.after.microseconds);
  out->set_every_microseconds(expiry.every);
}

inline Expiry DecodeExpiry(const isochron::sql::Expiry& in) {
  return {.column = ColumnId(in.column()),
          .after = {in.after_months(), in.after_days(), in.after_microseconds()},
          .every = in.every_microseconds()};
}

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_RECORDS_EXPIRY_RECORDS_H_
