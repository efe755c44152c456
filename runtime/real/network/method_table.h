// MethodTable: the methods that this node serves, by name. Thread-safe.
#ifndef RUNTIME_REAL_NETWORK_METHOD_TABLE_H_
#define RUNTIME_REAL_NETWORK_METHOD_TABLE_H_

#include <memory>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/container/btree_map.h"
#include "runtime/base/check.h"
#include "runtime/real/network/served_method.h"
#include "runtime/real/threads/mutex.h"

namespace real {

class MethodTable {
 public:
  // CHECKs that the name is free.
  void Add(std::shared_ptr<ServedMethod> method) {
    MutexLock lock(&mutex_);
    const std::string& name = method->name();
    CHECK(methods_.emplace(name, method).second) << name << " has a handler already";
  }
  void Remove(const std::string& name) {
    MutexLock lock(&mutex_);
    methods_.erase(name);
  }
  // Returns null if the method is not served.
  std::shared_ptr<ServedMethod> Find(const std::string& name) {
    MutexLock lock(&mutex_);
    const auto found = methods_.find(name);
    return found != methods_.end() ? found->second : nullptr;
  }
  // Destroys the calls in progress on `loop`, which must be the current executor.
  void DestroyCallsOn(Loop* loop) {
    // Iterate over a copy, because destroying a call's frame may unregister methods.
    absl::btree_map<std::string, std::shared_ptr<ServedMethod>> methods;
    {
      MutexLock lock(&mutex_);
      methods = methods_;
    }
    for (auto& [name, method] : methods) {
      if (method->loop() == loop) method->DestroyCalls();
    }
  }

 private:
  Mutex mutex_;
  absl::btree_map<std::string, std::shared_ptr<ServedMethod>> methods_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace real

#endif  // RUNTIME_REAL_NETWORK_METHOD_TABLE_H_
