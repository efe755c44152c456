// The methods of schema_lease.proto.
#ifndef SQL_ENGINE_CATALOG_LEASES_LEASE_CALLS_H_
#define SQL_ENGINE_CATALOG_LEASES_LEASE_CALLS_H_

#include "runtime/world/rpc.h"
#include "sql/engine/catalog/schema_lease.pb.h"

namespace sql {

namespace proto = isochron::sql;

inline constexpr runtime::Method<proto::AnnounceRequest, proto::AnnounceReply> kAnnounce{
    "/isochron.sql.SchemaLeases/Announce"};
inline constexpr runtime::Method<proto::SettleRequest, proto::SettleReply> kSettle{
    "/isochron.sql.SchemaLeases/Settle"};

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_LEASES_LEASE_CALLS_H_
