// Dispatch: finds the command that the user has typed, lets it read its flags, and runs it.
#ifndef CLI_COMMON_DISPATCH_H_
#define CLI_COMMON_DISPATCH_H_

#include <memory>
#include <string>
#include <vector>

#include "cli/common/command.h"

namespace cli {

struct CommandGroup {
  const char* title;
  std::vector<std::unique_ptr<Command> (*)()> makers;
};

// What a program can do. Its help has these parts, in this order.
struct Menu {
  const char* summary;
  std::vector<CommandGroup> groups;
  const char* first_step;  // A command line for a newcomer.
};

// `arguments` lacks the program's name. Returns the process's exit status.
int Dispatch(const Menu& menu, const std::vector<std::string>& arguments);

}  // namespace cli

#endif  // CLI_COMMON_DISPATCH_H_
