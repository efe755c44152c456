// CycleSearch: finds the shortest cycle of a given class in one strongly connected component.
//
// A small automaton over edges (CycleAutomaton) defines each class. A breadth-first search over
// (node, state) pairs starts from each transaction in turn, with a growing limit on the length.
// Nearly all cycles are short, so they are cheap to find even in large components.
//
// A cycle can start at any of its edges, so the search starts at an edge that the class requires,
// such as rw for G-single. Real-time edges lead nearly everywhere, so the search avoids following
// them. Instead it looks for a path to any transaction that ended before the first one began, and
// closes the cycle with that real-time edge. Two real-time edges are never adjacent in a shortest
// cycle, so a cycle with two has at least four edges. The search follows real-time edges only if it
// has found no cycle that short.
#ifndef WORKLOAD_CHECKER_CYCLE_SEARCH_H_
#define WORKLOAD_CHECKER_CYCLE_SEARCH_H_

#include <optional>
#include <vector>

#include "workload/checker/cycles.h"
#include "workload/checker/graph.h"
#include "workload/checker/history.h"

namespace checker {

// Consumes the edges of a path and recognizes the cycles of one class.
class CycleAutomaton {
 public:
  using State = uint8_t;
  static constexpr State kDead = 0xFF;

  explicit CycleAutomaton(CycleClass phenomenon) : phenomenon_(phenomenon) {}

  State Start() const { return kStart; }
  State Next(State state, EdgeKind kind) const;
  // Whether a path that came back to where it began is a cycle of the class.
  bool Accepts(State state) const;
  // Whether the search for a cycle without order edges may start with this kind of edge.
  bool CanBegin(EdgeKind kind) const;
  size_t state_count() const;

 private:
  static constexpr State kStart = 0;
  const CycleClass phenomenon_;
};

class CycleSearch {
 public:
  CycleSearch(const History& history, const DependencyGraph& graph);

  // Restricts searches to this component, until Leave().
  void Enter(const std::vector<NodeId>* component);
  void Leave();

  struct Result {
    std::optional<std::vector<CycleEdge>> cycle;
    bool exhausted = false;  // The step limit was hit, so a cycle or a shorter one may be missed.
  };
  // Finds the shortest cycle of the class that has an edge of exactly `level` and none above it. If
  // `ordered`, the cycle may use the process or real-time order that `level` names.
  Result FindShortest(CycleClass phenomenon, Level level, bool ordered, uint64_t steps_max);
  // Returns any cycle through the component's first transaction. One always exists.
  std::vector<CycleEdge> FindAny(EdgeFilter filter);

 private:
  // Specifies how a search starts, which edges it follows, and how it closes a cycle.
  struct Plan {
    EdgeFilter follow;
    bool follow_order = false;
    // If true, the process or real-time order closes the cycle, instead of an edge to the start.
    bool closed_by_order = false;
    // If true, any edge may come first. Otherwise MayBegin() restricts it by level or cycle class.
    bool any_first = false;
    Level level = Level::kPlain;
  };
  struct Arrival {
    uint32_t parent;  // The previous (node, state) pair on the path.
    Edge via;         // The edge that left the parent. Its `to` may be a waypoint.
  };
  struct Waypoint {
    NodeId node;
    CycleAutomaton::State state;
    Arrival arrival;
  };

  void Search(const Plan& plan);
  // Searches breadth-first from `start`, up to limit_ edges. Each cycle found lowers limit_.
  void Walk(const Plan& plan, TxnId start);
  void Begin(const Plan& plan, TxnId start);
  void Expand(const Plan& plan, TxnId start, uint32_t pair, size_t length);
  void Visit(const Plan& plan, TxnId start, NodeId to, CycleAutomaton::State state,
             const Arrival& arrival, size_t length);
  void Close(TxnId start, const Arrival& last, std::optional<CycleEdge> closing);
  bool MayBegin(const Plan& plan, const Edge& edge) const;

  uint32_t PairOf(NodeId node, CycleAutomaton::State state) const {
    return static_cast<uint32_t>(local_[node] * states_ + state);
  }
  NodeId NodeOf(uint32_t pair) const { return (*component_)[pair / states_]; }

  const History& history_;
  const DependencyGraph& graph_;
  const std::vector<NodeId>* component_ = nullptr;
  std::vector<uint32_t> local_;  // Each node's index in the component, or kNoTxn.

  // The state of the current search.
  std::optional<CycleAutomaton> automaton_;
  size_t states_ = 1;
  uint64_t steps_left_ = 0;
  size_t limit_ = 0;        // The maximum length of a cycle still worth finding.
  bool truncated_ = false;  // True if a Walk() stopped at limit_.
  std::optional<std::vector<CycleEdge>> best_;

  // The state of the current Walk(). It has visited a pair if the pair's stamp equals stamp_.
  uint32_t stamp_ = 0;
  std::vector<uint32_t> stamps_;
  std::vector<Arrival> arrivals_;
  std::vector<uint32_t> layer_;
  std::vector<uint32_t> next_layer_;
  std::vector<Waypoint> waypoints_;
};

}  // namespace checker

#endif  // WORKLOAD_CHECKER_CYCLE_SEARCH_H_
