// Stopwatch: measures elapsed real time in milliseconds.
#ifndef CLI_TERMINAL_STOPWATCH_H_
#define CLI_TERMINAL_STOPWATCH_H_

#include <chrono>

namespace cli {

class Stopwatch {
 public:
  double milliseconds() const {
    return std::chrono::duration<double, std::milli>(std::chrono::steady_clock::now() - begin_)
        .count();
  }

 private:
  const std::chrono::steady_clock::time_point begin_ = std::chrono::steady_clock::now();
};

}  // namespace cli

#endif  // CLI_TERMINAL_STOPWATCH_H_
