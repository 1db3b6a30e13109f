# A fake kubectl for tests without a Kubernetes cluster.
add_executable(fake_kubectl fake_api.cc fake_cluster.cc main.cc)
target_link_libraries(fake_kubectl PRIVATE project_settings platform)
target_precompile_headers(fake_kubectl REUSE_FROM standard_library)
