// SPDX-License-Identifier: Apache-2.0
#pragma once

// The files of page/, and Chart.js. The build embeds them.
namespace web {

extern const char* const kPageBody;
extern const char* const kPageStyle;
extern const char* const kPageScript;
extern const char* const kChartLibrary;

}  // namespace web
