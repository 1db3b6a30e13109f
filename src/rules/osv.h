// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "rules/rule.h"

#include <string_view>

// Reads security advisories in the Open Source Vulnerability format. No I/O.
//
//   {"id": "GO-2025-3600", "aliases": ["CVE-2025-30215"], "summary": "…",
//    "affected": [{"package": {"name": "github.com/nats-io/nats-server/v2", "ecosystem": "Go"},
//                  "ranges": [{"type": "SEMVER",
//                              "events": [{"introduced": "2.2.0"}, {"fixed": "2.10.27"}]}]}]}
//
// Source: the OSV schema (ossf.github.io/osv-schema); data/osv in github.com/golang/vulndb.
namespace rules {

// Returns `rules` with the advisories for nats-server in `text`, which is one entry, an array of
// entries, or a reply of the OSV API: {"vulns": [...]}.
//
// Entries that share an ID or an alias become one advisory, which affects the versions of all of
// them. So a file never hides an advisory of the catalog. Withdrawn entries and those of other
// packages are ignored. Fails with ErrorCode::invalid rather than miss an advisory.
base::Result<Rules> with_osv_advisories(Rules rules, std::string_view text);

}  // namespace rules
