// How a node on a real machine watches the space of its disk (PX-DISK-FULL).
#ifndef SERVER_DISK_SPACE_H_
#define SERVER_DISK_SPACE_H_

#include <string>

#include "paxos/host_options.h"
#include "server/node_sizes.h"

namespace server {

// Whether so little space is left that holds on history are ignored. Blocks on the disk.
bool DiskIsLow(const std::string& data);

// Gives the hosts a work reserve that suffices for the compactions of their stores. If that would
// take over a quarter of the disk, it lowers the size of the memtables, unless a flag has set it.
void ReserveDisk(const std::string& data, const SizeFlags& flags, int shard_loops,
                 paxos::HostOptions* host);

}  // namespace server

#endif  // SERVER_DISK_SPACE_H_
