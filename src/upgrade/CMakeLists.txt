module(upgrade DEPENDS base findings rules plan playbook platform cluster probe release clients gates checks actions run output)
