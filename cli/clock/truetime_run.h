// The body of `isochron truetime`: displays a TrueTime clock, or measures commit wait.
#ifndef CLI_CLOCK_TRUETIME_RUN_H_
#define CLI_CLOCK_TRUETIME_RUN_H_

#include <string>

namespace cli {

struct TrueTimeFlags {
  std::string source = "chrony";
  std::string chrony;
  std::string chrony_conf;
  std::string refclock_error;
  std::string epsilon = "1ms";
  bool once = false;
  bool json = false;
};

struct WaitFlags {
  std::string epsilons = "0,1ms,2ms,5ms,10ms";
  int commits = 200;
  bool json = false;
};

// Both return the process's exit status.
int RunView(const TrueTimeFlags& flags);
int RunWait(const WaitFlags& flags);

}  // namespace cli

#endif  // CLI_CLOCK_TRUETIME_RUN_H_
