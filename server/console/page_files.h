// The files of server/console/page, which cmake/Embed.cmake compiles into the program.
#ifndef SERVER_CONSOLE_PAGE_FILES_H_
#define SERVER_CONSOLE_PAGE_FILES_H_

#include <string_view>
#include <vector>

namespace server {

struct PageFile {
  std::string_view name;
  std::string_view text;
};

std::vector<PageFile> PageFiles();

}  // namespace server

#endif  // SERVER_CONSOLE_PAGE_FILES_H_
