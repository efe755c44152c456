// The functions and system views of a node. The manual's lists are made from them.
#ifndef SERVER_NODE_BUILTINS_H_
#define SERVER_NODE_BUILTINS_H_

#include "sql/engine/catalog/builtins/builtins.h"

namespace server {

// sql::SessionBuiltins(), and the views and functions of schema isochron.
const sql::Builtins& NodeBuiltins();

}  // namespace server

#endif  // SERVER_NODE_BUILTINS_H_
