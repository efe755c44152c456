// RecentEntries: remembers some entries of a std::map by their hashes. A lookup of such an entry
// reads one node. A walk down the tree would miss the processor's cache at each level.
//
// Owner:       the owner of the map, which must call Forget() whenever it erases entries.
#ifndef SQL_ENGINE_FRAME_SHARED_RECENT_ENTRIES_H_
#define SQL_ENGINE_FRAME_SHARED_RECENT_ENTRIES_H_

#include <array>
#include <cstddef>
#include <utility>

namespace sql {

// `Map` may be const.
template <typename Map, size_t kPlaces>
class RecentEntries {
 public:
  using Entry = decltype(&*std::declval<Map&>().begin());

  RecentEntries() = default;
  RecentEntries(const RecentEntries&) = delete;
  RecentEntries& operator=(const RecentEntries&) = delete;

  // Returns null if the map lacks the key. Equal keys must have the same `hash`.
  template <typename Key>
  Entry Find(Map* map, const Key& key, size_t hash) {
    Entry& place = places_[hash % kPlaces];
    if (place != nullptr && place->first == key) return place;
    const auto found = map->find(key);
    return found == map->end() ? nullptr : place = &*found;
  }
  void Forget() { places_ = {}; }
  // This is enough after erasing one entry.
  void Forget(size_t hash) { places_[hash % kPlaces] = nullptr; }

 private:
  std::array<Entry, kPlaces> places_ = {};
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SHARED_RECENT_ENTRIES_H_
