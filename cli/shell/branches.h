// Branches: the open \if blocks of a script, and whether its current lines run.
#ifndef CLI_SHELL_BRANCHES_H_
#define CLI_SHELL_BRANCHES_H_

#include <vector>

#include "absl/status/status.h"

namespace cli {

class Branches {
 public:
  bool active() const { return open_.empty() || open_.back().active; }
  bool empty() const { return open_.empty(); }
  // Whether the condition of an \elif at this place matters.
  bool undecided() const { return !open_.empty() && !open_.back().decided; }

  void If(bool condition) {
    open_.push_back({.active = active() && condition, .decided = !active() || condition});
  }
  // \else is the last branch, and its condition is true.
  absl::Status Next(bool condition, bool is_last) {
    if (open_.empty()) return Unmatched();
    Block& block = open_.back();
    if (block.after_else) return absl::InvalidArgumentError("only \\endif can follow \\else");
    block = {.active = !block.decided && condition,
             .decided = block.decided || condition,
             .after_else = is_last};
    return absl::OkStatus();
  }
  absl::Status End() {
    if (open_.empty()) return Unmatched();
    open_.pop_back();
    return absl::OkStatus();
  }

 private:
  struct Block {
    bool active;
    bool decided;  // No later branch of the block runs.
    bool after_else = false;
  };

  static absl::Status Unmatched() { return absl::InvalidArgumentError("there is no open \\if"); }

  std::vector<Block> open_;
};

}  // namespace cli

#endif  // CLI_SHELL_BRANCHES_H_
