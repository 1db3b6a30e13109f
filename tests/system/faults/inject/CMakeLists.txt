module(faults DEPENDS commands rehearsal verify small_disk project_paths)
