#include "sql/engine/catalog/objects/subscription.h"

#include "sql/engine/catalog/catalog.pb.h"

namespace sql {

std::vector<const Subscription*> AllSubscriptions(const Catalog& catalog) {
  return catalog.objects().Listed<Subscription>(
      ObjectSet::List::OfKind(Object::Kind::kSubscription));
}

const Subscription* FindSubscription(const Catalog& catalog, const std::string& name) {
  return ObjectAs<Subscription>(
      catalog.objects().Find({NameSpace::kSubscription, catalog.scope().database, "", name}));
}

void EncodeSubscription(const Subscription& subscription, isochron::sql::Subscription* out) {
  out->set_connection(subscription.connection);
  for (const std::string& name : subscription.publications) out->add_publications(name);
  out->set_slot(subscription.slot);
  out->set_enabled(subscription.enabled);
  out->set_binary(subscription.binary);
  out->set_disable_on_error(subscription.disable_on_error);
  out->set_synchronous_commit(subscription.synchronous_commit);
}

void DecodeSubscription(const isochron::sql::Subscription& in, Subscription* subscription) {
  subscription->connection = in.connection();
  subscription->publications = {in.publications().begin(), in.publications().end()};
  subscription->slot = in.slot();
  subscription->enabled = in.enabled();
  subscription->binary = in.binary();
  subscription->disable_on_error = in.disable_on_error();
  subscription->synchronous_commit = in.synchronous_commit();
}

}  // namespace sql
