// The files of simulation/playground/page, which cmake/Embed.cmake compiles into the program.
#ifndef SIMULATION_PLAYGROUND_PAGE_FILES_H_
#define SIMULATION_PLAYGROUND_PAGE_FILES_H_

#include <string_view>
#include <vector>

namespace simulation::playground {

struct PageFile {
  std::string_view name;
  std::string_view text;
};

std::vector<PageFile> PageFiles();

}  // namespace simulation::playground

#endif  // SIMULATION_PLAYGROUND_PAGE_FILES_H_
