package pyralog;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsResponse;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;

/** Stands in for a node's Authorizer, through which the tests set up their ACLs. */
public record AuthorizerView(NodeProcess node) {
    public List<AclBinding> acls(AclBindingFilter filter) {
        DescribeAclsResponseData response =
            node.nearestInspector().send(new DescribeAclsRequest.Builder(filter).build().data());
        Errors.forCode(response.errorCode()).maybeThrow();
        return DescribeAclsResponse.aclBindings(response.resources());
    }

    public List<CompletableFuture<AclCreateResult>> createAcls(Object context, List<AclBinding> acls) {
        CreateAclsResponseData response = node.nearestInspector().send(
            new CreateAclsRequestData().setCreations(acls.stream().map(CreateAclsRequest::aclCreation).toList()));
        return response.results().stream()
            .map(result -> new AclCreateResult(Errors.forCode(result.errorCode()).exception()))
            .map(CompletableFuture::completedFuture)
            .toList();
    }

    public List<CompletableFuture<AclDeleteResult>> deleteAcls(Object context, List<AclBindingFilter> filters) {
        DeleteAclsResponseData response = node.nearestInspector().send(
            new DeleteAclsRequestData().setFilters(filters.stream().map(DeleteAclsRequest::deleteAclsFilter).toList()));
        return response.filterResults().stream().map(result -> {
            Errors.forCode(result.errorCode()).maybeThrow();
            return CompletableFuture.completedFuture(new AclDeleteResult(result.matchingAcls().stream()
                .map(acl -> new AclDeleteResult.AclBindingDeleteResult(DeleteAclsResponse.aclBinding(acl)))
                .toList()));
        }).toList();
    }
}
