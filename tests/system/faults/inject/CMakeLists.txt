module(faults DEPENDS upgrade rehearsal verify small_disk project_paths)
