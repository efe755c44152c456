// The default address that client commands connect to.
#ifndef CLI_CLIENT_CLIENT_ADDRESS_H_
#define CLI_CLIENT_CLIENT_ADDRESS_H_

namespace cli {

inline constexpr char kDefaultClientAddress[] = "127.0.0.1:5433";

}  // namespace cli

#endif  // CLI_CLIENT_CLIENT_ADDRESS_H_
