module(small_disk DEPENDS base)
