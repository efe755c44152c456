// TearDown: lets the owner of a suspended task destroy it, although it has tasks of its own.
//
// A TaskScope must normally be empty when it ends. While a TearDown exists on the thread, the scope
// destroys its tasks instead, as in a crash. A network uses it to destroy the running handlers of
// an unregistered method. A handler must declare its scope after the locals that its tasks use, so
// that the tasks are destroyed first.
//
// Place:       on the stack of a function that does not suspend.
#ifndef RUNTIME_TEAR_DOWN_H_
#define RUNTIME_TEAR_DOWN_H_

namespace runtime {

class TearDown {
 public:
  TearDown() { ++depth_; }
  ~TearDown() { --depth_; }
  TearDown(const TearDown&) = delete;
  TearDown& operator=(const TearDown&) = delete;

  static bool active() { return depth_ > 0; }

 private:
  static inline constinit thread_local int depth_ = 0;
};

}  // namespace runtime

#endif  // RUNTIME_TEAR_DOWN_H_
