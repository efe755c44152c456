// Finds dependency cycles and names the phenomenon that each one shows.
//
// The names are Adya's ("Weak Consistency", 1999) as Elle uses them (Kingsbury and Alvaro, VLDB
// 2020). For each strongly connected component, the worst phenomenon is reported with its shortest
// cycle, which is the easiest to understand. A cycle that needs process or real-time order is
// reported only if it is worse than every cycle that does not.
#ifndef WORKLOAD_CHECKER_CYCLES_H_
#define WORKLOAD_CHECKER_CYCLES_H_

#include <string>
#include <vector>

#include "workload/checker/graph.h"
#include "workload/checker/history.h"

namespace checker {

// From the worst to the mildest: a database that allows one allows all that follow.
enum class CycleClass : uint8_t {
  kG0,            // ww edges alone: writes are interleaved (dirty write).
  kG1c,           // ww and wr edges: information flows in a circle.
  kGSingle,       // Just one rw edge (read skew).
  kGNonadjacent,  // Several rw edges, no two adjacent (long fork).
  kG2Item,        // Any other cycle (write skew).
};
inline constexpr size_t kCycleClasses = 5;

struct CycleEdge {
  TxnId from;
  TxnId to;
  EdgeKind kind;
  Level level;
  KeyId key;
};

struct Cycle {
  CycleClass phenomenon;
  Level level;
  std::vector<CycleEdge> edges;
  // False if the search hit its limit in a large component, so a shorter cycle may exist.
  bool shortest = true;
};

// Returns "", "-process" or "-realtime".
const char* LevelSuffix(Level level);
// Returns a name such as "G-single", "G-single-process" or "G-single-realtime".
std::string CycleName(CycleClass phenomenon, Level level);

struct CycleQuery {
  CycleClass mildest = CycleClass::kG2Item;  // Milder cycles are allowed.
  Level level_max = Level::kRealTime;
  Level order = Level::kRealTime;  // The guaranteed order of transactions (kOrder edges).
  // The number of edges that the search for a shortest cycle may visit before it accepts any cycle.
  // The limit applies per component, phenomenon and level.
  uint64_t steps_max = 20'000'000;
};

struct CycleFindings {
  std::vector<Cycle> cycles;
  // The number of components in which the search hit its limit without finding or ruling out a
  // violation. Always 0 if `mildest` is kG2Item, since every cycle is then a violation.
  size_t undecided = 0;
};

CycleFindings FindCycles(const History& history, const DependencyGraph& graph, CycleQuery query);

// Returns the class of the cycle with these edges.
CycleClass Classify(const std::vector<CycleEdge>& edges);

}  // namespace checker

#endif  // WORKLOAD_CHECKER_CYCLES_H_
