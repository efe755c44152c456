// A type's lengths and precisions, as the views and functions of information_schema show them.
#ifndef SQL_VIEWS_TYPE_MEASURES_H_
#define SQL_VIEWS_TYPE_MEASURES_H_

#include "sql/types/datum.h"
#include "sql/types/type.h"

namespace sql {

// Those that do not apply are null.
struct Measures {
  Datum characters = {};
  Datum bytes = {};
  Datum precision = {};
  Datum radix = {};
  Datum scale = {};
  Datum second_digits = {};
  Datum interval_fields = {};  // Such as "DAY TO SECOND".
};
Measures MeasuresOf(const Type& type);

}  // namespace sql

#endif  // SQL_VIEWS_TYPE_MEASURES_H_
