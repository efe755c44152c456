// Subscription: a publisher whose changes a database applies (docs/develop/changes.md).
//
// Its tables and its position are not in the catalog, but in rows of their own
// (sql/services/subscriptions/subscription_rows.h).
#ifndef SQL_ENGINE_CATALOG_OBJECTS_SUBSCRIPTION_H_
#define SQL_ENGINE_CATALOG_OBJECTS_SUBSCRIPTION_H_

#include <string>
#include <vector>

#include "sql/engine/catalog/catalog.h"

namespace isochron::sql {
class Subscription;
}

namespace sql {

struct Subscription : Object {
  static bool HasKind(Kind kind) { return kind == Kind::kSubscription; }

  std::string connection = {};  // As written, so it may hold a password.
  std::vector<std::string> publications = {};
  std::string slot = {};  // Empty for NONE.
  bool enabled = false;
  bool binary = false;
  bool disable_on_error = false;
  std::string synchronous_commit = "off";  // Every commit is durable, whatever it says.
};

// Those of all databases.
std::vector<const Subscription*> AllSubscriptions(const Catalog& catalog);
// It looks in the catalog's database.
const Subscription* FindSubscription(const Catalog& catalog, const std::string& name);

void EncodeSubscription(const Subscription& subscription, isochron::sql::Subscription* out);
void DecodeSubscription(const isochron::sql::Subscription& in, Subscription* subscription);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_OBJECTS_SUBSCRIPTION_H_
