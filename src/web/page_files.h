// SPDX-License-Identifier: Apache-2.0
#pragma once

// The contents of the files in page/ and of Chart.js, embedded at build time.
namespace web {

extern const char* const kPageBody;
extern const char* const kPageStyle;
extern const char* const kPageScript;
extern const char* const kChartLibrary;

}  // namespace web
