// Marzullo's algorithm: finds the range in which the most intervals overlap.
//
// K. Marzullo, "Maintaining the time in a distributed system" (1984): if a majority of clocks is
// right, true time is a point shared by a majority of their intervals. Such points need not be
// contiguous: of three intervals, one may overlap both others while those two are disjoint. So a
// clock is certainly wrong only if its interval contains none of these points.
#ifndef TRUETIME_KERNEL_MARZULLO_H_
#define TRUETIME_KERNEL_MARZULLO_H_

#include <cstddef>
#include <vector>

#include "truetime/interval.h"

namespace truetime {

struct Overlap {
  size_t count = 0;  // The number of overlapping intervals; 0 for an empty input.
  Interval common;   // The earliest range that lies in `count` intervals.
};

// The largest number of intervals with a common point. O(n log n).
Overlap LargestOverlap(const std::vector<Interval>& intervals);

// Returns the points that lie in at least `count` intervals, as sorted disjoint ranges. Adjacent
// ranges are merged. Requires `count` > 0.
std::vector<Interval> PointsInAtLeast(const std::vector<Interval>& intervals, size_t count);

}  // namespace truetime

#endif  // TRUETIME_KERNEL_MARZULLO_H_
