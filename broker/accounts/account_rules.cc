// SPDX-License-Identifier: Apache-2.0
#include "broker/accounts/account_rules.h"

#include "base/text.h"
#include "broker/subjects/subject.h"

namespace broker {

namespace {

using Kind = SubjectTransform::Kind;

base::Error invalid_import(std::string what) {
  return {base::ErrorCode::invalid, std::move(what)};
}

base::Result<SubjectTransform> make_import_transform(const char* what,
                                                     const std::string& from,
                                                     const std::string& to,
                                                     const std::string& source,
                                                     const std::string& destination) {
  auto transform = SubjectTransform::make(source, destination, Kind::reversible);
  if (transform) return *std::move(transform);
  return invalid_import(std::string("failed to create mapping transform for ") + what +
                        " import subject from " + base::in_quotes(from) + " to " +
                        base::in_quotes(to) + ": " + transform.error().what);
}

// Returns the intersection of two filters: where one has a wildcard, the other's token. Computed as
// in nats-server: the result may cover more than the intersection, never less.
std::string intersect_filters(const std::string& filter, const std::string& other) {
  auto tokens = base::split(filter, '.');
  const auto others = base::split(other, '.');
  for (std::size_t i = 0; i < tokens.size() && i < others.size(); ++i) {
    if (tokens[i] == "*" && others[i] != ">") tokens[i] = others[i];
  }
  const std::size_t last = tokens.size() - 1;
  if (tokens[last] == ">" && others.size() >= tokens.size()) {
    tokens.pop_back();
    tokens.insert(tokens.end(), others.begin() + static_cast<std::ptrdiff_t>(last), others.end());
  }
  return base::join(tokens, ".");
}

}  // namespace

base::Result<ImportedStream> resolve_import(const StreamImport& import,
                                            const std::string& importer) {
  ImportedStream stream{
      .importer = importer, .remote_subject = import.subject, .local_subject = import.to};
  stream.allow_trace = import.allow_trace;
  if (!import.prefix.empty()) {
    if (has_wildcard(import.prefix)) {
      return invalid_import("stream import prefix can not contain wildcard tokens");
    }
    stream.local_subject =
        import.prefix + (import.prefix.ends_with('.') ? "" : ".") + import.subject;
  }
  if (stream.local_subject.empty()) stream.local_subject = stream.remote_subject;

  if (stream.keeps_subject() || !has_wildcard(stream.remote_subject)) return stream;
  stream.to_importer = TRY(make_import_transform("stream",
                                                 stream.remote_subject,
                                                 stream.local_subject,
                                                 stream.remote_subject,
                                                 with_placeholders(stream.local_subject)));
  stream.to_exporter = stream.to_importer->reversed();
  stream.local_subject = without_placeholders(stream.local_subject);
  return stream;
}

base::Result<ImportedService> resolve_import(const ServiceImport& import) {
  ImportedService service{.local_subject = import.to.empty() ? import.subject : import.to,
                          .remote_subject = import.subject};
  if (service.local_subject == service.remote_subject) {
    if (has_wildcard(service.local_subject)) service.remote_subject.clear();
    return service;
  }
  if (!has_wildcard(service.remote_subject)) return service;

  const std::string remote_subject = without_placeholders(service.remote_subject);
  const auto back = TRY(make_import_transform("service",
                                              service.local_subject,
                                              remote_subject,
                                              remote_subject,
                                              with_placeholders(service.local_subject)));
  service.local_subject = without_placeholders(service.local_subject);
  service.to_exporter = back.reversed();
  return service;
}

std::optional<std::string> exporter_interest(const ImportedStream& stream,
                                             const std::string& filter) {
  if (filter == stream.local_subject || covers(filter, stream.local_subject))
    return stream.remote_subject;
  std::string part = filter;
  if (!covers(stream.local_subject, part)) {
    if (!has_wildcard(filter)) return std::nullopt;
    part = intersect_filters(filter, stream.local_subject);
    if (!covers(stream.local_subject, part)) return std::nullopt;
  }
  if (stream.keeps_subject()) return part;
  return stream.to_exporter ? stream.to_exporter->apply(part) : stream.remote_subject;
}

}  // namespace broker
