#include "sql/engine/expression/batches/function_loop.h"

#include "sql/engine/expression/batches/comparison_loops.h"

namespace sql {

const std::vector<LoopEntry>& AllLoops() {
  static const auto* const loops = [] {
    auto* const all = new std::vector<LoopEntry>;
    for (const LoopEntries table :
         {NumberOperatorLoops(), NumberCastLoops(), TextFunctionLoops(), TextOperatorLoops(),
          TextCastLoops(), TimeFunctionLoops(), TimeOperatorLoops(), TimeCastLoops()}) {
      all->insert(all->end(), table.begin(), table.end());
    }
    return all;
  }();
  return *loops;
}

FunctionLoop FindLoop(const Function& function) {
  if (function.comparison != Comparison::kNone) return CompareColumns;
  const std::vector<LoopEntry>& loops = AllLoops();
  const auto found = std::ranges::find(loops, function.plain(), &LoopEntry::body);
  return function.strict && found != loops.end() ? found->loop : nullptr;
}

}  // namespace sql
