// The shared main() of the benchmarks: parses the flags, measures and reports the results.
#ifndef BENCH_BENCH_MAIN_H_
#define BENCH_BENCH_MAIN_H_

#include <functional>
#include <string>

#include "bench/report.h"

namespace bench {

// `measure` fills the report and returns 0, or 2 if nothing could be measured. Main() returns that
// as the exit status, or 1 if a target was missed.
int Main(int argc, char** argv, const std::string& description,
         const std::function<int(Report*)>& measure);

}  // namespace bench

#endif  // BENCH_BENCH_MAIN_H_
