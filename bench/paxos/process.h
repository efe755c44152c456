// The CPU and memory use of this process.
#ifndef BENCH_PAXOS_PROCESS_H_
#define BENCH_PAXOS_PROCESS_H_

namespace bench {

// Returns the CPU time of all threads.
double CpuSeconds();

// Current memory use. Only ResidentMegabytes() includes mapped files, such as LevelDB's tables.
double ResidentMegabytes();
double AnonymousMegabytes();

}  // namespace bench

#endif  // BENCH_PAXOS_PROCESS_H_
