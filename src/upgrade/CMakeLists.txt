module(upgrade DEPENDS base findings plan playbook platform cluster probe release clients gates checks actions run output)
