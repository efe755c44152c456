// A type's lengths and precisions, as the views and functions of information_schema show them.
#ifndef SQL_ENGINE_VIEWS_TYPE_MEASURES_H_
#define SQL_ENGINE_VIEWS_TYPE_MEASURES_H_

#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"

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

#endif  // SQL_ENGINE_VIEWS_TYPE_MEASURES_H_
