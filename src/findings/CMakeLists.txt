module(findings DEPENDS base)
