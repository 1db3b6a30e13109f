-- Argo CD health check for StatefulSets. It reports the state of `natsctl controller`, and needs no Lua libraries.
-- Argo CD uses one check for all StatefulSets, so those without the controller get the equivalent of the built-in check.
local annotations = obj.metadata.annotations or {}
local state = annotations["natsctl/state"]
local strategy = obj.spec.updateStrategy or {}

local function progressing(message)
  return { status = "Progressing", message = message }
end

if (obj.metadata.labels or {})["natsctl/controller"] == "true" then
  if state == nil or tonumber(annotations["natsctl/observed-generation"] or "") ~= obj.metadata.generation then
    return progressing("Waiting for the natsctl controller to observe the change")
  end
  local statuses = { Current = "Healthy", Refused = "Degraded", Failed = "Degraded", Unhealthy = "Degraded" }
  return { status = statuses[state] or "Progressing", message = state .. ". " .. (annotations["natsctl/reason"] or "") }
end

if state ~= nil and strategy.type == "OnDelete" then
  return { status = "Degraded", message = "The label natsctl/controller was removed, but the update strategy is still OnDelete" }
end

local status = obj.status or {}
local replicas = obj.spec.replicas or 1
if (status.observedGeneration or 0) < obj.metadata.generation then
  return progressing("Waiting for Kubernetes to observe the change")
end
if (status.readyReplicas or 0) < replicas then
  return progressing("Waiting for Pods to be ready")
end
local partition = (strategy.rollingUpdate or {}).partition or 0
if strategy.type ~= "OnDelete" and (status.updatedReplicas or 0) < replicas - partition then
  return progressing("Waiting for Pods to be updated")
end
return { status = "Healthy", message = "All Pods are ready" }
