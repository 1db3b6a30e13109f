// SPDX-License-Identifier: Apache-2.0
#include "web/document.h"

#include "base/base64.h"
#include "base/digest.h"
#include "base/printable.h"
#include "output/reports.h"
#include "web/page_data.h"
#include "web/page_files.h"

#include <string_view>

#include <fmt/format.h>

namespace web {

namespace {

// Returns the Content-Security-Policy hash source that allows an inline script or style.
std::string hash_source(std::string_view text) {
  const auto hex = base::sha256(text);
  std::string digest;
  for (std::size_t at = 0; at < hex.size(); at += 2)
    digest += static_cast<char>(std::stoi(hex.substr(at, 2), nullptr, 16));
  return fmt::format("'sha256-{}'", base::to_base64(digest));
}

std::string security_policy(bool is_live) {
  static const auto kOfFile = fmt::format(
      "default-src 'none'; script-src {} {}; style-src {}; img-src data:; base-uri 'none'; "
      "form-action 'none'; require-trusted-types-for 'script'",
      hash_source(kChartLibrary),
      hash_source(kPageScript),
      hash_source(kPageStyle));
  return is_live ? kOfFile + "; connect-src 'self'" : kOfFile;
}

// Escapes '<', so that "</script>" in the data cannot close the element.
std::string json_in_html(const base::Json& data) {
  std::string text;
  for (const char c : base::printable(data.dump()))
    text += c == '<' ? std::string_view("\\u003c") : std::string_view(&c, 1);
  return text;
}

std::string render_html_page(const base::Json& data,
                             bool is_live,
                             const std::string& without_scripts) {
  return fmt::format(R"(<!doctype html>
<html lang="en" data-source="{source}">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="{policy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<link rel="icon" href="data:,">
<title>{title}</title>
<style>{style}</style>
</head>
<body>
<noscript><h1>{title}</h1><pre>{without_scripts}</pre></noscript>
{body}<script type="application/json" id="data">{data}</script>
<script>{library}</script>
<script type="module">{script}</script>
</body>
</html>
)",
                     fmt::arg("source", is_live ? "server" : "file"),
                     fmt::arg("policy", security_policy(is_live)),
                     fmt::arg("title", output::escaped(data["title"].text())),
                     fmt::arg("style", kPageStyle),
                     fmt::arg("without_scripts", output::escaped(without_scripts)),
                     fmt::arg("body", kPageBody),
                     fmt::arg("data", json_in_html(data)),
                     fmt::arg("library", kChartLibrary),
                     fmt::arg("script", kPageScript));
}

}  // namespace

std::string live_page(const base::Json& data) {
  return render_html_page(data, true, "Enable JavaScript to see the details of this run.");
}

std::string html_report(const std::vector<run::Event>& events) {
  PageState page;
  for (const auto& event : events)
    page.apply(event);
  return render_html_page(page_data(page, {}), false, output::text_report(events));
}

}  // namespace web
