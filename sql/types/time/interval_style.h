// The output formats of intervals that the setting IntervalStyle selects.
#ifndef SQL_TYPES_TIME_INTERVAL_STYLE_H_
#define SQL_TYPES_TIME_INTERVAL_STYLE_H_

#include <string>

#include "sql/types/format.h"

namespace sql {

std::string StyledIntervalText(const Interval& interval, IntervalStyle style);

}  // namespace sql

#endif  // SQL_TYPES_TIME_INTERVAL_STYLE_H_
