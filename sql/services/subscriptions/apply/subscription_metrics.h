// The metrics of one subscription. The node that runs its job updates them.
#ifndef SQL_SERVICES_SUBSCRIPTIONS_APPLY_SUBSCRIPTION_METRICS_H_
#define SQL_SERVICES_SUBSCRIPTIONS_APPLY_SUBSCRIPTION_METRICS_H_

#include <string>

#include "runtime/metrics/metrics.h"

namespace sql::subscriptions {

struct SubscriptionMetrics {
  runtime::Gauge* lag;
  runtime::Counter* errors;
  runtime::Counter* missing_rows;
  runtime::Counter* changes_ahead;
};

inline SubscriptionMetrics MetricsOfSubscription(runtime::Metrics* metrics,
                                                 const std::string& name) {
  const runtime::MetricLabels labels = {{"subscription", name}};
  return {&metrics->GetGauge("isochron_subscription_lag_seconds",
                             "The age of the publisher's state that a subscription has reached",
                             labels),
          &metrics->GetCounter("isochron_subscription_errors_total",
                               "Errors that have held up a subscription", labels),
          &metrics->GetCounter("isochron_subscription_missing_rows_total",
                               "Updates and deletes of a subscription that found no row", labels),
          &metrics->GetCounter("isochron_subscription_changes_ahead_total",
                               "Changes of a subscription that did not wait for an earlier batch",
                               labels)};
}

}  // namespace sql::subscriptions

#endif  // SQL_SERVICES_SUBSCRIPTIONS_APPLY_SUBSCRIPTION_METRICS_H_
