// The size of a TPC-C database, and the random values of its rows and transactions.
#ifndef WORKLOAD_SQL_TPCC_DRAWS_H_
#define WORKLOAD_SQL_TPCC_DRAWS_H_

#include <cstdint>
#include <string>

#include "runtime/base/random.h"

namespace workload::tpcc {

inline constexpr int64_t kDistricts = 10;  // In each warehouse.

struct Size {
  int64_t warehouses = 1;
  int64_t items = 100'000;
  int64_t customers = 3000;  // In each district. Each begins with one order.

  // The number of a district's initial orders that are delivered.
  int64_t delivered() const { return customers * 7 / 10; }
};

class Draws {
 public:
  Draws(uint64_t seed, Size size) : random_(seed), size_(size) {}

  int64_t Between(int64_t low, int64_t high) { return random_.Uniform(low, high); }
  bool Percent(int64_t share) { return Between(1, 100) <= share; }
  // Returns a decimal literal. The bounds are in units of its last digit.
  std::string Decimal(int64_t low, int64_t high, int digits);
  std::string Letters(int64_t shortest, int64_t longest);
  std::string Digits(int64_t count);

  // These are skewed: some values are much more popular than others.
  int64_t Item() { return Skewed(8191, size_.items) + 1; }
  int64_t Customer() { return Skewed(1023, size_.customers) + 1; }
  // Returns a name that some customer of each district has.
  std::string LastName();

  // The last name with which a customer is loaded.
  std::string LastNameOf(int64_t customer);
  // Returns `home` only if there is no other warehouse.
  int64_t OtherWarehouse(int64_t home);

 private:
  // The specification's NURand, from 0 to `count` - 1.
  int64_t Skewed(int64_t mask, int64_t count);

  runtime::Random random_;
  const Size size_;
};

}  // namespace workload::tpcc

#endif  // WORKLOAD_SQL_TPCC_DRAWS_H_
