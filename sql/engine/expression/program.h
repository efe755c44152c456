// Program: an expression as a flat list of steps, which an Evaluator (evaluator.h) runs.
//
// A step reads operands and writes one register. AND, OR, CASE and COALESCE jump over the steps of
// the parts that they skip. Registers are used as a stack: a part that is computed into register n
// may overwrite all registers from n on. All state of an evaluation is in its registers and its
// position, so it can stop at any step.
//
// Ownership:   an expression owns its program, which points into the expression's tree.
// Concurrency: any thread. A program is immutable.
#ifndef SQL_ENGINE_EXPRESSION_PROGRAM_H_
#define SQL_ENGINE_EXPRESSION_PROGRAM_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "sql/engine/expression/array_search.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/types/datum.h"

namespace sql {

struct Program {
  // The place from which a step reads a value. Columns and constants are never copied.
  struct Operand {
    enum class Source : uint8_t { kColumn, kParameter, kVariable, kRegister, kConstant };
    Source source = Source::kRegister;
    uint32_t index = 0;
    const Datum* constant = nullptr;
  };

  // `a` and `b` are a step's operands, and `target` is its register.
  enum class Op : uint8_t {
    kMove,          // target = a
    kCall,          // target = function(arguments)
    kComparedDate,  // Like kCall, for the cast of a date whose result is only compared.
    kWaitingCall,   // Like kCall, but the evaluation stops until the result is there.
    kSubquery,      // target = the subquery's result for the arguments. It may stop too.
    kArray,         // target = ARRAY[arguments]
    kCompare,       // target = function(a, b), where the function is a comparison
    kSearch,        // target = a function ANY (b), or ALL (b)
    kNot,           // target = NOT a
    kIsNull,        // target = a IS NULL
    // These three test function(a, b) if the step has a function, and else a.
    kAnd,  // target = target AND the test. Jumps if that is false.
    kOr,   // target = target OR the test. Jumps if that is true.
    kJumpUnlessTrue,
    kJump,
    kJumpIfNull,  // These two test a.
    kJumpUnlessNull,
    kRecall,    // If the statement has computed this array before, sets target to it and jumps.
    kRemember,  // Keeps the array in target for kRecall.
    // A loop over the array in target.
    kBeginElements,
    kNextElement,  // Sets target + 1 to an element. At the end, target = the results, and jumps.
    kAddElement,   // Adds a to the results, and jumps back.
  };

  struct Step {
    Op op = Op::kMove;
    bool begins = false;     // kAnd, kOr: this is the first term, so target has no value yet.
    bool outermost = false;  // kAnd: the step belongs to the root of the expression.
    uint32_t target = 0;
    uint32_t jump = 0;
    Operand a = {};
    Operand b = {};
    uint32_t first = 0;  // The step's arguments are `count` of Program::arguments from `first` on.
    uint32_t count = 0;
    int position = -1;  // For errors.
    const Function* function = nullptr;
    const Expression* expression = nullptr;
    bool all = false;                        // kSearch: ALL instead of ANY.
    const SortedElements* sorted = nullptr;  // kSearch: set if b is a long constant array.
    // Unless it is 0, the step's entry in the ArrayCache, or for a call among the kept results.
    uint64_t cache_key = 0;
  };

  std::vector<Step> steps;
  std::vector<Operand> arguments;
  Operand result;
  uint32_t registers = 0;
  uint32_t computed = 0;  // Only this many of the first registers ever hold a value of their own.
  std::vector<std::unique_ptr<const SortedElements>> sorted;
};

std::unique_ptr<const Program> Compile(const Expression& expression);

// Returns the expression's program, which is compiled at the first call.
inline const Program& ProgramOf(const Expression& expression) {
  const Program* const known = expression.compiled.get();
  return known != nullptr ? *known : expression.compiled.Keep(Compile(expression));
}

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_PROGRAM_H_
