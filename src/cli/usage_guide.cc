// SPDX-License-Identifier: Apache-2.0
#include "cli/usage_guide.h"

#include "base/text.h"

#include <map>

namespace cli {

namespace {

std::vector<std::string> words(std::string_view text) {
  return base::split(text, ' ');
}

const std::map<std::string, UsageGuide> kGuides = {
    {"",
     {.examples = {"natsctl upgrade --to 2.15 --ssh h1,h2,h3 --sudo",
                   "natsctl upgrade --to 2.15 --statefulset nats --namespace shop",
                   "natsctl upgrade --to 2.15 --compose shop",
                   "natsctl upgrade --to latest http://10.0.0.1:8222",
                   "natsctl upgrade plan.yaml"}}},
    {"check",
     {.examples = {"natsctl check    # uses the selected nats CLI context",
                   "natsctl check --ssh h1,h2,h3 --sudo",
                   "natsctl check --statefulset nats --namespace shop",
                   "natsctl check --to 2.15 http://127.0.0.1:8222",
                   "natsctl check fleet/*.yaml --advisories osv.json"},
      .common_options =
          words("CLUSTER --to --accept --verbose --context --user --token-file --creds --tlsca")}},
    {"upgrade",
     {.examples = {"natsctl upgrade --to 2.15 --ssh h1,h2,h3 --sudo",
                   "natsctl upgrade --to 2.15 --statefulset nats --namespace shop",
                   "natsctl upgrade --to 2.15 --compose shop",
                   "natsctl upgrade --to latest http://127.0.0.1:8222"},
      .common_options = words("CLUSTER --to --binary --dry-run --yes --accept --context --user "
                              "--token-file --creds")}},
    {"status",
     {.examples = {"natsctl status    # uses the selected nats CLI context",
                   "natsctl status --ssh h1,h2,h3",
                   "natsctl status --statefulset nats --namespace shop",
                   "natsctl status --watch http://127.0.0.1:8222",
                   "natsctl status fleet/*.yaml"},
      .common_options =
          words("CLUSTER --watch --output --context --user --token-file --creds --tlsca")}},
    {"resume",
     {.examples = {"natsctl resume",
                   "natsctl resume --accept stream-offline:APP/ORDERS",
                   "natsctl resume plan.yaml    # from any machine"},
      .common_options = words("CLUSTER --accept --deadline --approve --take-over --web")}},
    {"pause",
     {.examples = {"natsctl pause", "natsctl pause plan.yaml    # if several runs are active"},
      .common_options = words("CLUSTER")}},
    {"abort",
     {.examples = {"natsctl abort", "natsctl abort plan.yaml    # from any machine"},
      .common_options = words("CLUSTER --yes --accept --take-over")}},
    {"rollback",
     {.examples = {"natsctl rollback    # the latest run on this machine",
                   "natsctl rollback plan.yaml --dry-run    # from any machine",
                   "natsctl rollback plan.yaml --change 3    # as numbered by natsctl runs",
                   "natsctl rollback --statefulset nats --namespace shop"},
      .common_options = words("CLUSTER --change --to --dry-run --yes --accept --take-over")}},
    {"runs",
     {.examples = {"natsctl runs    # the runs on this machine",
                   "natsctl runs plan.yaml    # everybody's changes of that cluster",
                   "natsctl runs --ssh h1,h2,h3 --sudo"},
      .common_options = words("CLUSTER --output --context")}},
    {"backup",
     {.examples = {"natsctl backup --dir backups --ssh h1,h2,h3 --sudo",
                   "natsctl backup --dir backups --statefulset nats --namespace shop",
                   "natsctl backup --dir backups nats://h1:4222 --creds all-accounts/"},
      .common_options =
          words("CLUSTER --dir --accounts --streams --trial-restore --dry-run --accept --user "
                "--creds")}},
    {"restore",
     {.examples = {"natsctl restore --from backups/20270109-020000-prod --ssh h1,h2,h3 --sudo",
                   "natsctl restore --from backups/20270109-020000-prod plan.yaml --replicas 3"},
      .common_options = words("CLUSTER --from --accounts --streams --replicas --dry-run --yes "
                              "--accept --user --creds")}},
    {"rehearse",
     {.examples = {"natsctl rehearse --to 2.15 --ssh h1,h2,h3 --sudo",
                   "natsctl rehearse plan.yaml --from-binary ./nats-server",
                   "natsctl rehearse plan.yaml --config 'conf/{node}.conf'"},
      .common_options = words("CLUSTER --to --binary --from-binary --config --snapshot")}},
    {"drill",
     {.examples = {"natsctl drill plan.yaml --dry-run",
                   "natsctl drill --ssh h1,h2,h3 --sudo --exclude 'APP/bill*'"},
      .common_options = words("CLUSTER --exclude --timeout --dry-run --yes --system-context")}},
    {"explain", {.examples = {"natsctl explain", "natsctl explain stream-offline"}}},
    {"discover",
     {.examples = {"natsctl discover --ssh h1,h2,h3 --sudo --out plan.yaml",
                   "natsctl discover --statefulset nats --namespace shop",
                   "natsctl discover plan.yaml --snapshot cluster.json"},
      .common_options = words("CLUSTER --out --snapshot --to --context")}},
    {"runbook",
     {.examples = {"natsctl runbook plan.yaml --to 2.15",
                   "natsctl runbook --to 2.15 --ssh h1,h2,h3 --sudo"},
      .common_options = words("CLUSTER --to --binary --keep-online --context")}},
    {"reload",
     {.examples = {"natsctl reload --ssh h1,h2,h3 --sudo",
                   "natsctl reload --ssh h1,h2,h3 --sudo --edit",
                   "natsctl reload plan.yaml --config 'new/{node}.conf'"},
      .common_options = words("CLUSTER --config --edit --dry-run --yes --accept --context")}},
    {"restart",
     {.examples = {"natsctl restart --statefulset nats --namespace shop",
                   "natsctl restart plan.yaml --only n2",
                   "natsctl restart --ssh h1,h2,h3 --sudo --run 'apt-get -y upgrade' --reboot"},
      .common_options = words("CLUSTER --only --run --reboot --dry-run --yes --accept --context")}},
    {"repair",
     {.examples = {"natsctl repair --ssh h1,h2,h3 --sudo",
                   "natsctl repair plan.yaml --good APP/ORDERS=n1",
                   "natsctl repair --ssh h1,h2 --sudo --remove-peer n3"},
      .common_options = words("CLUSTER --good --remove-peer --dry-run --yes --accept --context")}},
    {"replace",
     {.examples = {"natsctl replace n1 --with n4 --ssh h1,h2,h3,h4 --sudo",
                   "natsctl replace nats-3,nats-4 --statefulset nats --namespace shop"},
      .common_options = words("SERVER CLUSTER --with --dry-run --yes --accept --system-context")}},
    {"add-temp-node",
     {.examples = {"natsctl add-temp-node --ssh h1,h2,h3 --sudo",
                   "natsctl add-temp-node plan.yaml --access-only"},
      .common_options = words("CLUSTER --to --binary --access-only")}},
    {"remove-temp-node",
     {.examples = {"natsctl remove-temp-node --ssh h1,h2,h3 --sudo",
                   "natsctl remove-temp-node plan.yaml"},
      .common_options = words("CLUSTER --accept --take-over")}},
    {"drain",
     {.examples = {"natsctl drain n1 --system-context prod-sys", "natsctl drain n1 plan.yaml"},
      .common_options = words("NODE CLUSTER --system-context --system-user --system-creds")}},
    {"rebalance",
     {.examples = {"natsctl rebalance --system-context prod-sys", "natsctl rebalance plan.yaml"},
      .common_options = words("CLUSTER --system-context --system-user --system-creds")}},
};

}  // namespace

const UsageGuide& usage_guide(const std::string& command) {
  static const UsageGuide kNone;
  const auto guide = kGuides.find(command);
  return guide == kGuides.end() ? kNone : guide->second;
}

}  // namespace cli
