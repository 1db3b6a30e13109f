// SPDX-License-Identifier: Apache-2.0

// Compiles the non-template functions of fmt and the templates that its headers declare `extern`.
#include <fmt/format-inl.h>

FMT_BEGIN_NAMESPACE

namespace detail {

template auto locale_ref::get<std::locale>() const -> std::locale;
template auto dragonbox::to_decimal(float x) noexcept -> dragonbox::decimal_fp<float>;
template auto dragonbox::to_decimal(double x) noexcept -> dragonbox::decimal_fp<double>;
template auto thousands_sep_impl(locale_ref) -> thousands_sep_result<char>;
template auto decimal_point_impl(locale_ref) -> char;
template void buffer<char>::append(const char*, const char*);
template void vformat_to<char>(buffer<char>&, string_view, format_args, locale_ref);
#if FMT_VERSION >= 100000
template locale_ref::locale_ref(const std::locale&);
#endif

}  // namespace detail

FMT_END_NAMESPACE
