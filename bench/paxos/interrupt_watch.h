// InterruptWatch: deletes a benchmark's directory and exits when the user interrupts the process.
#ifndef BENCH_PAXOS_INTERRUPT_WATCH_H_
#define BENCH_PAXOS_INTERRUPT_WATCH_H_

#include <atomic>
#include <chrono>
#include <cstdlib>
#include <thread>

#include "bench/paxos/folder.h"
#include "cli/common/terminal.h"

namespace bench {

class InterruptWatch {
 public:
  explicit InterruptWatch(const Folder* folder) : thread_([this, folder] { Watch(folder); }) {
    cli::WatchForInterrupts();
  }
  ~InterruptWatch() {
    stop_ = true;
    thread_.join();
  }

 private:
  void Watch(const Folder* folder) {
    while (!stop_) {
      if (cli::Interrupted()) {
        // Retry, because the nodes keep creating files until the directory is gone.
        for (int i = 0; i < kRemovals; ++i) folder->Remove("");
        std::_Exit(kInterrupted);
      }
      std::this_thread::sleep_for(std::chrono::milliseconds(50));
    }
  }

  static constexpr int kInterrupted = 130;
  static constexpr int kRemovals = 20;
  std::atomic<bool> stop_ = false;
  std::thread thread_;
};

}  // namespace bench

#endif  // BENCH_PAXOS_INTERRUPT_WATCH_H_
