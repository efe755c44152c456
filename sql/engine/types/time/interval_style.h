// The output formats of intervals that the setting IntervalStyle selects.
#ifndef SQL_ENGINE_TYPES_TIME_INTERVAL_STYLE_H_
#define SQL_ENGINE_TYPES_TIME_INTERVAL_STYLE_H_

#include <string>

#include "sql/engine/types/format.h"

namespace sql {

std::string StyledIntervalText(const Interval& interval, IntervalStyle style);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_TIME_INTERVAL_STYLE_H_
